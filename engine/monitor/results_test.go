package monitor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

func TestEqualResultsShareTheirMemory(t *testing.T) {
	all := resultCache{}
	ok := checks.Result{Outcome: checks.Pass, Reason: "status 200", Took: time.Second}
	slow := ok
	slow.Took = time.Minute
	var a, b Monitor
	a.storeResult(ok, noon, all)
	b.storeResult(slow, noon, all)
	if a.last != b.last {
		t.Error("two results that differ only in Took are stored twice")
	}
	if a.Result() != ok || b.Result() != slow {
		t.Errorf("got %+v and %+v, want the stored results", a.Result(), b.Result())
	}
	for i := range 10 * maxResults {
		r := checks.Result{Outcome: checks.Fail, Reason: fmt.Sprint(i)}
		b.storeResult(r, noon, all)
		if b.Result() != r {
			t.Fatalf("got %+v, want %+v", b.Result(), r)
		}
	}
	if len(all) > maxResults || a.Result() != ok {
		t.Errorf("%d results are stored, want at most %d; the first is %+v", len(all), maxResults, a.Result())
	}
}

func TestAnAssumedStateIsNotShared(t *testing.T) {
	all := resultCache{}
	var a, b Monitor
	a.storeResult(checks.Result{Outcome: checks.Pass}, noon, all)
	b.storeResult(checks.Result{Outcome: checks.Pass}, noon, all)
	a.assumeHealth(health.Health{State: health.StateUp}, "assumed")
	if a.Result().Reason != "assumed" || b.Result().Reason != "" {
		t.Errorf("got %q and %q, want the reason with the first only", a.Result().Reason, b.Result().Reason)
	}
}

// Go code that uses the engine may bring checks of its own.
func TestReasonsOfCheckedServersAreOnePrintableLine(t *testing.T) {
	m := new(Monitor)
	m.storeResult(checks.Result{Outcome: checks.Fail, Reason: "\x1b[2Jdown\nforged" + strings.Repeat("x", 1000)}, time.Now(), resultCache{})
	if got := m.Result().Reason; got != ".[2Jdown" {
		t.Errorf("got %q", got)
	}
}

func TestACheckThatIsDownSavesItsFailure(t *testing.T) {
	standby := checks.Result{Outcome: checks.Fail, Cause: checks.Verdict, Reason: "a replica", Standby: true}
	refused := checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "connection refused"}
	cancelled := checks.Result{Outcome: checks.Unknown, Cause: checks.Local, Reason: "the policy was stopped"}
	for name, tt := range map[string]struct {
		later []checks.Result
		want  checks.Result
	}{
		"after cancelled runs":         {[]checks.Result{cancelled, cancelled}, standby},
		"while it rises":               {[]checks.Result{{Outcome: checks.Pass}}, standby},
		"after the standby has failed": {[]checks.Result{refused, cancelled}, refused},
	} {
		m := FromResult(&model.Check{Limits: health.Limits{Rise: 2, Fall: 1}}, standby, noon)
		for _, r := range tt.later {
			m.storeResult(r, noon, resultCache{})
		}
		if got := m.Kept().Result(); got != tt.want {
			t.Errorf("%s: saved %+v, want %+v", name, got, tt.want)
		}
	}
}
