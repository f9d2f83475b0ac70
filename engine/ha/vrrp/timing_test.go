package vrrp

import (
	"testing"
	"time"
)

// timeUntil lets time pass until a condition holds, for at most a minute.
func (s *simulation) timeUntil(isDone func() bool) time.Duration {
	began := s.now
	for !isDone() && s.now.Sub(began) < time.Minute {
		s.pass(centisecond)
	}
	return s.now.Sub(began)
}

// The limits are those of docs/performance.md, with room for two steps of the simulation.
func TestHowLongAFailoverTakes(t *testing.T) {
	for _, tt := range []struct{ every, powerLoss, handOver, split time.Duration }{
		{time.Second, 3650 * time.Millisecond, 200 * time.Millisecond, 1040 * time.Millisecond},
		{100 * time.Millisecond, 400 * time.Millisecond, 60 * time.Millisecond, 140 * time.Millisecond},
	} {
		spec := testSpec(3)
		spec.Every = tt.every
		expectWithin := func(what string, limit time.Duration, s *simulation, isDone func() bool) {
			t.Helper()
			if took := s.timeUntil(isDone); took > limit {
				t.Errorf("every %v: %s took %v, want at most %v", tt.every, what, took, limit)
			}
		}
		const phases = 5
		for phase := range time.Duration(phases) {
			s, first, second := settled(t, spec, 1)
			s.pass(tt.every * phase / phases)
			first.cut = true
			expectWithin("a failover", tt.powerLoss, s, func() bool { return s.learnt[0] == second })

			s.pass(tt.every * (phases + phase) / phases)
			first.cut = false
			expectWithin("the end of a split", tt.split, s, func() bool {
				return s.onlyHolder() == s.learnt[0]
			})

			s, first, second = settled(t, spec, 1)
			s.pass(tt.every * phase / phases)
			first.machines[0].leave(s.now)
			expectWithin("a handover", tt.handOver, s, func() bool { return s.master() == second })
		}
	}
}

func TestDirectorsThatBootTogetherHaveOneMasterWithinFourSeconds(t *testing.T) {
	s := simulate(testSpec(3), 2, 1, 0)
	s.pass(4 * time.Second)
	if s.master() == nil {
		t.Errorf("got %v, want exactly one master", s.directors)
	}
}
