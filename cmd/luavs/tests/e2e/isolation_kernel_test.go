//go:build kernel

package e2e

import (
	"fmt"
	"testing"
)

// TestKernelIsolation takes down the link between the director and all web servers, for longer than
// checks need to take servers down.
func TestKernelIsolation(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	d := l.run(l.policy("web.lua", `
local check = check.http { path = "/", every = "500ms", timeout = "400ms", rise = 2, fall = 3 }
local function farm()
  local f = { scheduler = "rr", check = check, policy = policy.standard { sorry_server = "192.168.31.9:80" } }
  for i = 101, 103 do f[#f + 1] = real_server("192.168.31." .. i .. ":80") end
  return f
end
virtual_server "10.10.31.100:80" (farm())
virtual_server "10.10.31.100:8080" (farm())`))
	d.serving("web1", "web2", "web3")
	h := l.history()

	l.sh("ip link set inner down")
	d.isolated(true)
	d.awaitChecks(10)
	l.sh("ip link set inner up")
	d.isolated(false)
	if got := l.askMany(30); len(got) != 3 {
		t.Errorf("answers came from %v, want all three", got)
	}
	d.awaitChecks(3)
	h.quiet("while the director was isolated,")
	l.stop("web2") // what is really down goes down
	l.stop("web3")
	d.serving("web1")
	if got := fmt.Sprint(l.askMany(10)); got != "map[web1:10]" {
		t.Errorf("answers came from %s, want web1 alone", got)
	}
}

// TestExtendedKernelRepeatedIsolation takes the link down three times, with a policy that takes a server down
// at its first failure, and holds it down at the second. During the third time, the daemon is
// restarted.
func TestExtendedKernelRepeatedIsolation(t *testing.T) {
	l := newLab(t)
	for name := range web {
		l.start(name)
	}
	policy := l.policy("web.lua", `
local check = check.http { path = "/", every = "500ms", timeout = "400ms", rise = 1, fall = 1 }
local function farm()
  local f = { scheduler = "rr", check = check, hold_down = { "10m", max = "10m", forget = "1h" } }
  for i = 101, 103 do f[#f + 1] = real_server("192.168.31." .. i .. ":80") end
  return f
end
virtual_server "10.10.31.100:80" (farm())
virtual_server "10.10.31.100:8080" (farm())`)
	d := l.run(policy)
	d.serving("web1", "web2", "web3")
	before := l.rules()
	h := l.history()
	whole := func() bool { return l.rules() == before }
	for round := range 3 {
		l.sh("ip link set inner down")
		d.isolated(true)
		if round == 2 {
			d.end()
			d = l.run(policy)
			d.isolated(true)
		}
		eventually(t, "servers that went down before the isolation was detected are back", whole)
		h.news()
		d.awaitChecks(8)
		l.sh("ip link set inner up")
		d.isolated(false)
		d.awaitChecks(6)
		h.quiet("after the servers were back,")
	}
	if got := l.askMany(30); len(got) != 3 {
		t.Errorf("answers came from %v, want all three", got)
	}
	l.stop("web2") // what goes down by itself does so for the first time
	d.serving("web1", "web3")
	l.start("web2")
	d.serving("web1", "web2", "web3")
}

// isolated waits until the status reports that the director has lost its network, or no longer does.
func (d *daemon) isolated(want bool) {
	d.l.t.Helper()
	eventually(d.l.t, fmt.Sprintf("the network is lost: %v", want), func() bool {
		status, err := d.status()
		return err == nil && status.Policies[0].Isolated == want
	})
}
