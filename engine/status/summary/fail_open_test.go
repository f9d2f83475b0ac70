package summary

import (
	"strings"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func keptWith(reason string) status.ServerStatus {
	return status.ServerStatus{State: model.StateDown, Reason: reason, Failed: true, Serving: true}
}

func failingOpenRow(servers ...status.ServerStatus) ServiceSummary {
	return OfService("web.lua", &status.ServiceStatus{Name: "web", Settled: true, FailingOpen: true, Servers: servers})
}

func TestFailingOpenBeginsWithItsCause(t *testing.T) {
	broken, slow := keptWith("status 500"), keptWith("timeout")
	busy := status.ServerStatus{State: model.StateUp, Serving: true}
	longDead := status.ServerStatus{State: model.StateDown, Reason: "connection refused", Failed: true}
	for want, servers := range map[string][]status.ServerStatus{
		"web has all 3 servers down: status 500; LuaVS is failing open":            {broken, broken, broken},
		"web has 1 of 1 server down: status 500; LuaVS is failing open":            {broken},
		"web has 2 of 3 servers down: timeout; LuaVS is failing open":              {busy, slow, slow},
		"web has all 3 servers down: timeout, on 2 of them; LuaVS is failing open": {broken, slow, slow},
		"web has all 3 servers down: timeout, on 1 of them; LuaVS is failing open": {longDead, longDead, slow},
		"web is failing open": {longDead, busy},
	} {
		row := failingOpenRow(servers...)
		var tally Tally
		tally.Add(row)

		if got := tally.titleOf(assess.Bad); got != want {
			t.Errorf("the headline is %q, want %q", got, want)
		}
		if got := Opening(row.Open[0], model.RowSummary{}, nil).String(); !strings.HasPrefix(got, want) {
			t.Errorf("the alert is %q, want it to begin with %q", got, want)
		}
	}
}

func TestALongCauseLeavesRoomInTheHeadline(t *testing.T) {
	got := failingOpenRow(keptWith(strings.Repeat("x", 1000))).Summary
	const maxLength = 160
	if len(got) > maxLength || !strings.HasSuffix(got, "failing open") {
		t.Error(got)
	}
}

func TestTheHeadlineHasTheCauseThatVirtualServersShare(t *testing.T) {
	broken := failingOpenRow(keptWith("status 500"), keptWith("status 500"))
	var tally Tally
	tally.Add(broken)
	for _, step := range []struct {
		next ServiceSummary
		want string
	}{
		{broken, "2 virtual servers have all 2 servers down: status 500; LuaVS is failing open"},
		{failingOpenRow(keptWith("timeout")), "3 virtual servers are failing open"},
		{OfService("web.lua", &status.ServiceStatus{Settled: true}), "Clients of 4 virtual servers are affected"},
	} {
		tally.Add(step.next)

		if got := tally.titleOf(assess.Bad); got != step.want {
			t.Errorf("got %q, want %q", got, step.want)
		}
	}
}
