package outlook

import (
	"testing"

	"luavs/engine/status"
)

func TestTheHeadlineSaysThatVirtualServersFailOpen(t *testing.T) {
	var tally Tally
	for _, step := range []struct {
		failsOpen bool
		want      string
	}{
		{true, "web is failing open to servers that are down but accept connections"},
		{true, "2 virtual servers are failing open to servers that are down but accept connections"},
		{false, "Clients of 3 virtual servers are affected"},
	} {
		tally.Add(RowOf("web.lua", &status.ServiceStatus{Name: "web", Settled: true, FailingOpen: step.failsOpen}))

		if got := tally.titleOf(Bad); got != step.want {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}
