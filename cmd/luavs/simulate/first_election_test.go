package simulate

import (
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

const electedSite = `
local vip = vrrp "pair" { interface = "eth0", id = 51, addresses = "10.0.0.1" }
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
every("1s", function() store.set("first", store.get("first", vip.state)) end)
`

func TestJobsWaitForAMasterAsInTheDaemon(t *testing.T) {
	r := runStory(t, electedSite, `t:load "p.lua" t:wait "10s" assert(t:stored "first" == "master")`)

	if len(r.Remarks) > 0 {
		t.Errorf("got the remarks %q, want none", r.Remarks)
	}
}

func TestATestThatNeedsJobsBeforeTheElectionFails(t *testing.T) {
	dir := t.TempDir()
	checktest.Write(t, dir+"/p.lua", []byte(electedSite))
	checktest.Write(t, dir+"/p_test.lua", []byte(`test("early", function(t)
  t:load "p.lua" t:wait "2s" assert(t:stored "first", "no job has run")
end)`))

	r := runFile(t, dir+"/p_test.lua")[0]

	if r.Err == nil || !strings.Contains(r.Err.Error(), "no job has run") {
		t.Errorf("got the error %v, want the failed assertion", r.Err)
	}
}
