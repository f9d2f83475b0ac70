package summary

import (
	"fmt"
	"testing"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

func TestVerdictsOnClosures(t *testing.T) {
	// closing closes the first virtual server.
	closing := func(s status.Status, c model.Closure) status.Status {
		s.Policies[0].Services[0].Closure = &c
		return s
	}
	byMaria, overdue := model.Closure{By: "maria", Why: "migration"}, model.Closure{Owner: model.OwnerPolicyClosure, Overdue: true}
	reopening := site("0")
	reopening.Policies[0].Services[0].Reopening = true
	const text = "losed by maria until it is reopened: migration; clients "

	for want, s := range map[string]status.Status{
		"hand: a is closed. C" + text + "get the sorry server 2":                                               closing(site("mmSQ", ".d"), byMaria),
		"hand: a is closed. C" + text + "are refused":                                                          closing(site("mm"), byMaria),
		"warn: a is closed, and has a problem. no memory; c" + text + "are refused":                            closing(site("mm!"), byMaria),
		"bad: b has no server in rotation. 1 server down for 4m: refused (b1)":                                 closing(site("mm", "x"), byMaria),
		"warn: a has 0 of 1 server up. 1 server down for 4m: refused (a1)":                                     reopening,
		"bad: a is still closed after an hour. closed by the policy until it is reopened; clients are refused": closing(site("m"), overdue),
	} {
		v, err := Look(status.StreamOf(s), nil, Query{})
		if got := fmt.Sprintf("%s: %v", v.Summary.Condition, v.Summary); got != want || err != nil {
			t.Errorf("got  %s, %v\nwant %s", got, err, want)
		}
	}
}

// All directors have the same closure, so withdrawing them would only take the sorry page away.
func TestAnOverdueClosureIsNoLackOfServers(t *testing.T) {
	s := service("a", "mm")
	s.Closure = &model.Closure{Overdue: true}

	if r := OfService("", &s); r.Condition != assess.Bad || r.hasOutage() {
		t.Errorf("got %+v", r)
	}
}
