package status

import (
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

func TestTheStateTextReplacesAMisleadingState(t *testing.T) {
	tests := map[string]ServerStatus{
		"suspect":     {State: up, Suspect: &SuspectStatus{}},
		"standby":     {State: down, Standby: true},
		"drained":     {State: draining, Mark: &model.Mark{Out: noon}},
		"draining":    {State: draining, Mark: &model.Mark{}},
		"maintenance": {State: health.StateMaintenance, Mark: &model.Mark{Out: noon}},
		"degraded":    {State: up, Degraded: true},
		"unchecked":   {State: up, Unchecked: true},
		"up":          {State: up, Unchecked: true, NoChecks: true},
		"down":        {State: down, Unchecked: true, Degraded: true},
	}
	for want, srv := range tests {
		expect(t, "the state", srv.StateText(), want)
	}
}

func TestTheTimeOfAState(t *testing.T) {
	earlier := noon.Add(-time.Hour)
	oldMark := &model.Mark{Since: earlier}
	tests := []struct {
		name string
		srv  ServerStatus
		want time.Time
	}{
		{"up", ServerStatus{State: up}, noon},
		{"suspect", ServerStatus{Suspect: &SuspectStatus{Since: earlier}}, earlier},
		{"an older drain", ServerStatus{State: draining, Mark: oldMark}, earlier},
		{"an older maintenance", ServerStatus{State: health.StateMaintenance, Mark: oldMark}, earlier},
		{"a drain without a time", ServerStatus{State: draining, Mark: &model.Mark{}}, noon},
		{"down during a drain", ServerStatus{State: down, Mark: oldMark}, noon},
	}
	for _, tt := range tests {
		tt.srv.Since = noon
		expect(t, tt.name, tt.srv.StateSince(), tt.want)
	}
}

func TestTheReasonOfAState(t *testing.T) {
	result := func(outcome checks.Outcome, reason string) []CheckStatus {
		return []CheckStatus{{State: up, Outcome: outcome.String(), Reason: reason}}
	}
	advice := []CheckStatus{{Advice: "weight 50 %", Reason: "loaded"}}
	tests := map[string]ServerStatus{
		"in slow start":                  {WeightReason: "in slow start"},
		"ok; in slow start":              {Reason: "ok", WeightReason: "in slow start"},
		"resets":                         {Reason: "ok", Suspect: &SuspectStatus{Reason: "resets"}},
		"failing, but not down yet: 503": {State: up, Reason: "503", Checks: result(checks.Fail, "503")},
		"503":                            {State: down, Reason: "503", Checks: result(checks.Fail, "503")},
		"200":                            {State: up, Reason: "200", Checks: result(checks.Pass, "200")},
		"slow":                           {State: up, Reason: "ok", Checks: result(checks.Degraded, "slow")},
		"loaded":                         {State: up, Reason: "ok", Weight: 2, Serves: 1, Checks: advice},
		"ok":                             {State: up, Reason: "ok", Weight: 1, Serves: 1, Checks: advice},
	}
	for want, srv := range tests {
		expect(t, "the reason", srv.StateReason(), want)
	}
}

func TestOnlyACheckOrACommandMakesAServerWeightless(t *testing.T) {
	advice := []CheckStatus{{Advice: "weight 0"}}
	tests := []struct {
		name string
		srv  ServerStatus
		want bool
	}{
		{"by a command", ServerStatus{State: up, DeclaredWeight: new(1)}, true},
		{"by a check", ServerStatus{State: up, Weight: 1, Checks: advice}, true},
		{"as declared", ServerStatus{State: up, Checks: advice}, false},
		{"some weight is left", ServerStatus{State: up, Weight: 2, Serves: 1, Checks: advice}, false},
		{"down", ServerStatus{State: down, DeclaredWeight: new(1)}, false},
		{"a standby", ServerStatus{State: up, DeclaredWeight: new(1), Standby: true}, false},
		{"starting", ServerStatus{State: up, DeclaredWeight: new(1), Starting: true}, false},
	}
	for _, tt := range tests {
		expect(t, tt.name, tt.srv.IsWeightless(), tt.want)
	}
}

func TestTheEffectiveWeightIsThatInRotation(t *testing.T) {
	for _, weight := range []int{0, 3} {
		v, _ := healthyView()
		v.Members[0].Weight = weight
		expect(t, "the effective weight", OfService(v).Servers[0].Serves, weight)
	}
}
