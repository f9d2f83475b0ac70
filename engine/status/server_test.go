package status

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestTheStateTextReplacesAMisleadingState(t *testing.T) {
	tests := map[string]ServerStatus{
		"suspect":     {State: up, Suspect: &SuspectStatus{}},
		"standby":     {State: down, Standby: true},
		"drained":     {State: draining, AdminState: &model.AdminState{Out: noon}},
		"draining":    {State: draining, AdminState: &model.AdminState{}},
		"maintenance": {State: model.StateMaintenance, AdminState: &model.AdminState{Out: noon}},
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
	oldAdminState := &model.AdminState{Since: earlier}
	tests := []struct {
		name string
		srv  ServerStatus
		want time.Time
	}{
		{"up", ServerStatus{State: up}, noon},
		{"suspect", ServerStatus{Suspect: &SuspectStatus{Since: earlier}}, earlier},
		{"an older drain", ServerStatus{State: draining, AdminState: oldAdminState}, earlier},
		{"an older maintenance", ServerStatus{State: model.StateMaintenance, AdminState: oldAdminState}, earlier},
		{"a drain without a time", ServerStatus{State: draining, AdminState: &model.AdminState{}}, noon},
		{"down during a drain", ServerStatus{State: down, AdminState: oldAdminState}, noon},
	}
	for _, tt := range tests {
		tt.srv.Since = noon
		expect(t, tt.name, tt.srv.StateSince(), tt.want)
	}
}

func TestTheReasonOfAState(t *testing.T) {
	reasons := []Reason{{Text: "slow"}, {Text: "in slow start"}}
	tests := map[string]ServerStatus{
		"ok":                  {Reason: "ok"},
		"slow; in slow start": {Reason: "ok", WeightReason: "in slow start", Why: reasons},
		"being removed; ok":   {Reason: "ok", Removed: true},
		"in slow start":       {WeightReason: "in slow start"},
		"ok; in slow start":   {Reason: "ok", WeightReason: "in slow start"},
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

func TestAllMarksOfAServerAreListed(t *testing.T) {
	for _, tt := range []struct {
		name   string
		server ServerStatus
		want   int
	}{
		{"no mark", ServerStatus{}, 0},
		{"two owners", ServerStatus{AdminState: &model.AdminState{Owner: "a"}, OtherAdminStates: []model.AdminState{{Owner: "b"}}}, 2},
	} {
		if got := tt.server.AdminStates(); len(got) != tt.want {
			t.Errorf("%s: got %v, want %d marks", tt.name, got, tt.want)
		}
	}
}
