package monitor

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
)

func trackedCheck(probe check.Check) model.Check {
	check := sharedCheck(probe)
	check.Tracked = true
	return check
}

func TestATrackedCheckIsNeitherSharedNorRemote(t *testing.T) {
	tracked := newServer("192.168.0.1", trackedCheck(checks.TCP{}))
	ordinary := newServer("192.168.0.1", tcpCheck())

	newLoop().load(config.Config{}, tracked, ordinary)

	m := tracked.monitors[0]
	if m == ordinary.monitors[0] {
		t.Error("the tracked check shares its monitor with a real server, want its own")
	}
	if !m.local {
		t.Error("the tracked check counts as evidence about the network, want it local")
	}
	if !m.isLocalByKind() {
		t.Error("a cluster would vote on the tracked check, want it local")
	}
}

func TestAStuckTrackedCheckFailsAndDoesNotPileUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int32
		unblock := make(chan struct{})
		decl := trackedCheck(check.Func(func(context.Context, check.Target) check.Result {
			started.Add(1)
			<-unblock
			return passed
		}))
		var stuck stuckRuns
		m := &Monitor{}

		for range 3 {
			result := stuck.run(t.Context(), m, &decl, check.Target{})
			if result.Outcome != check.Fail {
				t.Errorf("got %+v while the probe is stuck, want a failure", result)
			}
			if !strings.Contains(result.Reason, "the check is stuck") {
				t.Errorf("got the reason %q, want it to say that the check is stuck", result.Reason)
			}
		}
		if got := started.Load(); got != 1 {
			t.Errorf("the probe was started %d times, want 1", got)
		}

		close(unblock)
		synctest.Wait()
		result := stuck.run(t.Context(), m, &decl, check.Target{})
		if result.Outcome != check.Pass {
			t.Errorf("got %+v after the probe has returned, want a pass", result)
		}
	})
}
