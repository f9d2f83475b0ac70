package control

import (
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestAFirstDecisionIsAwaitedUntilAStepTowardsItFails(t *testing.T) {
	failures := map[phase]func(*loop, *service){
		phaseUnread:   func(l *loop, _ *service) { l.reader.Problem = "no permission" },
		phaseStarting: func(_ *loop, s *service) { s.waits.firstResults = &serverWait{since: time.Now()} },
		phaseChecked:  func(_ *loop, s *service) { s.decisionError = "nil value" },
	}
	for current, fail := range failures {
		l := idleLoop(t.Context())
		s := &service{phase: current}
		l.services.declared = map[ipvs.ServiceKey]*service{ipvstest.VIP(1): s}
		before := l.awaitsFirstDecisions()

		fail(l, s)

		if after := l.awaitsFirstDecisions(); !before || after {
			t.Errorf("phase %v: awaited = %v and then %v, want true and then false", current, before, after)
		}
	}
}
