package faults

import (
	"testing"
	"time"
)

func withStep(kind stepKind) scenario { return new(Search).calm().with(step{kind: kind}) }

func TestHowManyVariationsAnOutcomeHas(t *testing.T) {
	calm := new(Search).calm()
	ofJob := scenario{occasion: "job nightly runs"}
	call := Call{Name: "icmp.ping"}
	callWhileOut := Call{Name: "icmp.ping", Moment: Moment{Absent: []string{web1}}}
	waits := Outcome{Waits: []Wait{{Position: "web.lua:3"}}}
	serves := Outcome{Destinations: []Destination{{Addr: web1}}}
	tests := []struct {
		name string
		base scenario
		out  Outcome
		want int
	}{
		{"a call fails or hangs, once", calm, Outcome{Calls: []Call{call, call}}, 2},
		{"with a server out, it also keeps failing", calm, Outcome{Calls: []Call{call, callWhileOut}}, 6},
		{"but not after another failure", withStep(callFails), Outcome{Calls: []Call{callWhileOut}}, 2},
		{"a wait meets a reload or a restart", calm, waits, 2},
		{"connections outlast a wait", withStep(connectionsLast), Outcome{Waits: waits.Waits, WasMidway: true}, 3},
		{"connections after a wait has ended", withStep(connectionsLast), waits, 2},
		{"connections without a wait", withStep(connectionsLast), Outcome{}, 0},
		{"a job meets connections", ofJob, serves, 1},
		{"a job without servers", ofJob, Outcome{}, 0},
		{"servers without a job", calm, serves, 0},
	}
	for _, test := range tests {
		got := searchIn(nil, Outcome{}).variations(test.base, test.out)
		if len(got) != test.want {
			t.Errorf("%s: got %d scenarios, want %d", test.name, len(got), test.want)
		}
	}
}

func TestACallDuringTheRecoveryFailsBeyondTheOtherSteps(t *testing.T) {
	for at, want := range map[time.Duration]time.Duration{warmUp: 0, usualLength: usualLength + usualRecovery} {
		got := failCall(new(Search).calm(), Call{Moment: Moment{At: at}}, nil)[0].steps[0].lasts
		if got != want {
			t.Errorf("a call at %v fails for %v, want %v", at, got, want)
		}
	}
}
