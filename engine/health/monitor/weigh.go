package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
)

// weigh applies one stage of the rules of evidence to a result, and stores what they need to remember. The caller acts
// on their conclusions, which are valid until the next call.
func (s *Set) weigh(stage evidence.RunStage, m *Monitor, result check.Result, now time.Time) *evidence.Run {
	run := &s.weighed
	*run = evidence.Run{
		Result:      result,
		StartedAt:   timesOf(result, now).startedAt(),
		EndedAt:     now,
		UsualStart:  s.early[m],
		Check:       m.check,
		Service:     m.servers[0].Service(),
		Server:      m.servers[0].Declared(),
		Health:      m.health,
		Memory:      evidence.Memory{IgnoredFailures: m.ignoredFailures, Worsening: m.worsening},
		HasResult:   m.hasResult,
		TriedTwice:  m.triedTwice,
		Last:        m.last,
		LastFailure: m.latestFailure(),
		Writer:      s.writerWaits[m],
		Machine:     s.Machine,
		LastStall:   s.lastStall,
		Isolation:   s.isolation.factsFor(m),
	}
	if m.failures != nil {
		run.HasHistory = true
		run.FirstTry = m.failures.firstTry
		run.Memory.HasVerdict = m.failures.hasVerdict
		run.Memory.LostHandshakes = m.failures.lostHandshakes
	}

	evidence.Weigh(stage, run)
	m.remember(run.Memory)
	return run
}

// remember allocates nothing for a check that has never failed.
func (m *Monitor) remember(memory evidence.Memory) {
	m.ignoredFailures = memory.IgnoredFailures
	m.worsening = memory.Worsening
	if m.failures != nil || memory.HasVerdict {
		m.ensureFailures().hasVerdict = memory.HasVerdict
		m.failures.lostHandshakes = memory.LostHandshakes
	}
}
