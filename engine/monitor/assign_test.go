package monitor

import (
	"context"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

// TestARunThatAReloadCancelledStartsAgain has a result arrive after a reload.
func TestARunThatAReloadCancelledStartsAgain(t *testing.T) {
	s, l := newSet(nil)
	passes := checks.Func(func(context.Context, checks.Target) checks.Result { return checks.Result{Outcome: checks.Pass} })
	srv := serverOf(destAt("192.168.0.1"), model.Check{ID: "passes", Probe: passes, Schedule: model.Every(time.Second), Timeout: time.Second, Limits: health.Limits{Rise: 1, Fall: 1}})
	servers := map[*fakeServer][]*Monitor{srv: nil}
	s.load(model.Config{}, servers)
	m := servers[srv][0]
	l.queue.Remove(m)
	m.Fire(noon, noon)
	s.load(model.Config{}, servers)
	if servers[srv][0] != m || l.queue.When(m).IsZero() {
		t.Error("the check is not due again")
	}
	l.messages[0]()
	if m.answered || s.limiter.running != 0 {
		t.Errorf("a result for the last config counts: %v; %d run", m.answered, s.limiter.running)
	}
}
