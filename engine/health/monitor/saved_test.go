package monitor

import (
	"testing"

	"luavs/checks/check"
	"luavs/engine/model"
)

func TestAnAssumedReasonDoesNotReachMonitorsWithTheSameResult(t *testing.T) {
	cache := resultCache{}
	var assumed, other Monitor
	assumed.storeResult(passed, noon, cache)
	other.storeResult(passed, noon, cache)

	assumed.assumeHealth(model.Health{State: model.StateUp}, "assumed")

	if got := assumed.Result().Reason; got != "assumed" {
		t.Errorf("got the reason %q, want %q", got, "assumed")
	}
	if got := other.Result().Reason; got != "" {
		t.Errorf("the other monitor has the reason %q, want none", got)
	}
}

func TestACheckThatIsDownSavesItsLatestFailure(t *testing.T) {
	standby := check.Result{Outcome: check.Fail, Cause: check.Verdict, Reason: "a replica", Standby: true}
	cancelled := check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: "the policy was stopped"}
	tests := []struct {
		name  string
		later []check.Result
		want  check.Result
	}{
		{"after cancelled runs", []check.Result{cancelled, cancelled}, standby},
		{"while it rises", []check.Result{passed}, standby},
		{"after the standby has failed", []check.Result{refused, cancelled}, refused},
	}
	for _, tt := range tests {
		m := FromResult(&model.Check{Limits: model.HealthLimits{Rise: 2, Fall: 1}}, standby, noon)
		for _, result := range tt.later {
			m.storeResult(result, noon, resultCache{})
		}

		if got := m.Saved().Result(); got != tt.want {
			t.Errorf("%s: saved %+v, want %+v", tt.name, got, tt.want)
		}
	}
}
