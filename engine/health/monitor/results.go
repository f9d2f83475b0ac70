package monitor

import (
	"context"
	"log/slog"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// The rules of package evidence weigh the result of each run that ends. Unless they discard it, the monitor stores and
// counts it, schedules its next run, and notifies the owner.

// Ready returns a channel that receives a value when [Set.Collect] has results to handle. It is nil without a poller.
func (s *Set) Ready() <-chan struct{} {
	if s.polling.client == nil {
		return nil
	}
	return s.polling.client.Ready()
}

// Collect handles the results of the poller.
func (s *Set) Collect() {
	p := &s.polling
	p.answers = p.client.Answers(p.answers)
	p.inFlight -= len(p.answers)
	var evaluations []*evaluation
	for i := range p.answers {
		answer := &p.answers[i]
		next := s.probeEnded(answer.For.(*Monitor), answer.Result, answer.At)
		if next != nil {
			evaluations = append(evaluations, next)
		}
	}
	s.evaluate(evaluations...)
}

// probeEnded ends a run, or else returns the evaluation that continues it, which the caller must pass to [Set.evaluate].
func (s *Set) probeEnded(m *Monitor, result check.Result, now time.Time) *evaluation {
	needsEvaluation := result.Response != nil && m.check.Evaluator != nil && !m.stopped
	if !needsEvaluation {
		m.hasResponse = false
		result.Response = nil
		s.runEnded(m, result, now)
		return nil
	}

	s.lasting.end(m)
	if !m.local {
		// The response proves that the network works, whatever becomes of the evaluation.
		s.recordReplyTo(m, now)
	}
	m.hasResponse = true
	size := len(result.Response.Body)
	if !s.limiter.backlog.hasRoomFor(size) {
		s.startNext(now)
		s.Queue.Schedule(m, now)
		return nil
	}

	m.hasGoroutine = true
	s.limiter.backlog.bytes += size
	return &evaluation{
		monitor:    m,
		check:      withTimeout(m.check, m.timeout()),
		target:     check.Target{Addr: m.addr(), Name: m.servers[0].Declared().Name},
		startedIn:  s.generation,
		receivedAt: now,
		size:       size,
		result:     result,
	}
}

// runEnded starts a waiting run in place of the one that has ended. It then counts the result, unless the result is
// unreliable, in which case it repeats the run.
func (s *Set) runEnded(m *Monitor, result check.Result, now time.Time) {
	s.lasting.end(m)
	s.Counters.Durations.Add(result.Took)
	s.startNext(now)
	if m.stopped {
		return
	}

	screened := s.weigh(evidence.Screen, m, result, now)
	switch screened.Repeat {
	case evidence.NoRepeat:
		s.early.end(m, result.Took)
		s.handleResult(m, result, now)
	case evidence.AsAtStartup:
		s.Queue.Schedule(m, m.schedule().First(now))
	case evidence.AfterWriter, evidence.AtUsualTime:
		s.Queue.Schedule(m, screened.RepeatAt)
	case evidence.AsSecondTry:
		s.scheduleSecondTry(m, result, now)
	}
}

// handleResult counts a result, schedules the next run and notifies the owner.
func (s *Set) handleResult(m *Monitor, result check.Result, now time.Time) {
	isFirst := !m.hasResult
	healthBefore := m.health
	s.continueAfterError(m, result)
	worseningBefore := m.worsening
	standbyRunBefore := m.standbyRun()
	resultBefore := m.last
	wasAskedForRole := m.answerRoleRequest()

	result = s.weigh(evidence.Correct, m, result, now).Result
	s.updateIsolation(m, result, now)
	m.trackStandbyRun(result)

	// A change of isolation may have reverted the monitor's failures, so this stage gets new facts.
	counted := s.weigh(evidence.Count, m, result, now)
	result, health := counted.Result, counted.Health
	m.resultIgnored = counted.IsIgnored
	m.storeResult(result, now, s.results)
	m.countResult(result, health)

	m.countRetry(result.Outcome, isFirst, now)
	due := m.advanceSchedule(now)
	s.Queue.Schedule(m, due)
	m.scheduleRetry(now)
	m.repeatIgnoredRun(now)
	s.rerunIfRequested(m, now)

	hasChanged := m.health != healthBefore || m.worsening != worseningBefore || m.standbyRun() != standbyRunBefore
	// The outcome of a report is saved, even if it leaves the health as it is.
	hasNewOutcome := m.isPassive() && resultBefore != nil && resultBefore.Outcome != result.Outcome
	s.notifyOwner(m, Checked{At: now, First: isFirst, Counted: hasChanged || hasNewOutcome})
	s.logResult(m, result)
	s.followSwitchover(m, resultBefore, wasAskedForRole, now)
}

// countResult updates the counters, the health, the advice and the vote of a monitor.
func (m *Monitor) countResult(result check.Result, health model.Health) {
	m.runs++
	m.awaitsNewCode = false
	if result.Outcome == check.Unknown {
		m.errors++
	}
	if result.Outcome == check.Fail && !result.Standby {
		m.ensureFailures().count++
	}
	if m.State() == model.StateDown {
		m.ensureFailures().interventions.downAt = m.At()
	}
	m.recent = m.recent.With(result.Outcome)

	m.health = health
	m.applyAdvice(result)
	m.vote(result)
}

// notifyOwner reports an event once for each server that shares the monitor.
func (s *Set) notifyOwner(m *Monitor, event Checked) {
	for _, server := range m.servers {
		event.Server = server
		s.owner.Checked(event)
	}
}

func (s *Set) logResult(m *Monitor, result check.Result) {
	// The arguments would be allocated for each result, even if the logger discards them.
	if !s.Log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	server := m.servers[0]
	s.Log.Debug("check", "service", server.Service().Name, "server", server.Declared().Name, "of", len(m.servers),
		"check", m.check.ID, "outcome", result.Outcome, "cause", result.Cause, "reason", m.last.Reason,
		"took", result.Took)
}

// storeResult makes a result the monitor's last one.
func (m *Monitor) storeResult(result check.Result, endedAt time.Time, cache resultCache) {
	if !showsNoFault(result) {
		m.ensureFailures().lastWell = m.lastWell()
	}
	m.hasResult = true
	m.lastRun = timesOf(result, endedAt)
	if failure := m.latestFailure(); failure != nil {
		m.ensureFailures().earlier = failure
	}

	result.Took = 0
	result.Waited = 0
	if m.last != nil && *m.last == result {
		return
	}
	// The reason may quote the server, which could otherwise forge log lines or send escape sequences to a terminal.
	result.Reason = textfmt.OneLine(result.Reason)
	m.last = cache.intern(result)
}

// latestFailure returns the latest result that was a failure, or nil.
func (m *Monitor) latestFailure() *check.Result {
	if m.last != nil && m.last.Outcome == check.Fail {
		return m.last
	}
	return m.earlierFailure()
}

// earlierFailure returns the latest failed result before the last result, or nil.
func (m *Monitor) earlierFailure() *check.Result {
	if m.failures == nil {
		return nil
	}
	return m.failures.earlier
}

// A failureHistory is what a monitor remembers of its failed runs.
type failureHistory struct {
	// earlier is the latest failed result before Monitor.last, or nil.
	earlier *check.Result

	// firstTry is the result that was discarded for a second try, or nil.
	firstTry *check.Result

	// count is documented at [model.CheckView.Failures].
	count uint64

	// standbyRun is the evidence for [Monitor.WasPromoted].
	standbyRun model.StandbyRun

	// These fields are documented at [evidence.Memory].
	hasVerdict     bool
	lostHandshakes int32

	// lastWell is [Monitor.lastWell] while the last result shows a fault.
	lastWell time.Time

	interventions interventions
}

// total returns the count, which is zero if f is nil.
func (f *failureHistory) total() uint64 {
	if f == nil {
		return 0
	}
	return f.count
}

// clone returns a copy, which is nil if f is nil.
func (f *failureHistory) clone() *failureHistory {
	if f == nil {
		return nil
	}
	return new(*f)
}

func (m *Monitor) ensureFailures() *failureHistory {
	if m.failures == nil {
		m.failures = &failureHistory{}
	}
	return m.failures
}

// applyAdvice updates the suggested weight after a result. The advice of a passing result applies until the next
// passing result, or until the check is down.
func (m *Monitor) applyAdvice(result check.Result) {
	needsDefault := result.Outcome == check.Degraded && result.Advice.Kind == check.NoAdvice
	switch {
	case m.health.State == model.StateDown:
		m.setAdvice(check.Advice{})
	case needsDefault:
		m.setAdvice(m.check.Degraded)
	case evidence.IsPassing(result.Outcome):
		m.setAdvice(result.Advice)
	}
}

// setAdvice never writes through the old pointer, because an outage or another monitor may share it.
func (m *Monitor) setAdvice(advice check.Advice) {
	if advice == (check.Advice{}) {
		m.advice = nil
		return
	}
	if advice != m.ownAdvice() {
		m.advice = new(advice)
	}
}

// maxCachedResults bounds a resultCache, because reasons that quote a server can all be different.
const maxCachedResults = 64

// A resultCache holds recent results. Most servers have equal results, so their monitors can share one copy.
type resultCache map[check.Result]*check.Result

// intern returns a pointer to an equal result. The caller must not write through it.
func (c resultCache) intern(result check.Result) *check.Result {
	if cached := c[result]; cached != nil {
		return cached
	}
	if len(c) == maxCachedResults {
		clear(c)
	}
	cached := new(result)
	c[result] = cached
	return cached
}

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

// runTimes says when a finished run began and ended.
type runTimes struct {
	endedAt time.Time

	// took and waited are documented at [check.Result].
	took, waited time.Duration
}

func timesOf(result check.Result, endedAt time.Time) runTimes {
	return runTimes{endedAt: endedAt, took: result.Took, waited: result.Waited}
}

// startedAt returns when the run began. A run in a busy policy may have had its response long before it ended, so its
// result is only as recent as this time.
func (r runTimes) startedAt() time.Time { return r.endedAt.Add(-r.took - r.waited) }
