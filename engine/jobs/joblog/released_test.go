package joblog

import (
	"testing"

	"luavs/engine/status"
)

func TestADeferredRunAndAnEarlierFailureOpenAsVersion070SavedThem(t *testing.T) {
	d := disk{"p.lua\x00a": []byte(`{"due": "2020-03-01T01:00:00Z", "deferred": true,
		"last": {"result": "interrupted"}, "earlier_failure": {"result": "timeout"}}`)}

	r := d.boot(at(1, 5), hourly(0))

	expectEvent(t, r, "LuaVS was stopping")
	expect(t, "failure", r.Failure().Result, status.JobTimeout)
}

func TestTheWarningOfAHandlerOpensAsVersion070SavedIt(t *testing.T) {
	d := disk{"\x00warning\x00p.lua\x00down web1\x00false": []byte(`{"policy": "p.lua", "id": "down web1",
		"evidence": "a reload interrupted it", "since": "2020-03-01T01:00:00Z"}`)}

	log := d.boot(at(1, 5), hourly(0)).log

	expect(t, "problems", len(log.Problems("p.lua", at(1, 5))), 1)
	expect(t, "evidence", log.Dismiss("p.lua"), []string{"a reload interrupted it"})
}
