package monitor

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/engine/health/evidence"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A check that is due runs as soon as the limiter admits it, on the poller if that takes it and otherwise in a goroutine.
// Each run that ends passes its slot on, and its result is either counted or discarded.

// cancelledRunPollInterval is how often a monitor that is due tests whether its cancelled run has returned.
const cancelledRunPollInterval = 20 * time.Millisecond

// Index implements [schedule.Timer].
func (m *Monitor) Index() *schedule.Place { return &m.queuePlace }

// Fire implements [schedule.Timer]. It runs the check, which was due at the given time.
func (m *Monitor) Fire(due, now time.Time) { m.owningSet().run(m, due, now) }

// run starts a check as soon as the concurrency limit allows, unless there is a reason to skip or postpone the run. The
// monitor is scheduled again when the run has ended.
func (s *Set) run(m *Monitor, due, now time.Time) {
	if m.isPassive() {
		s.failOverdueReport(m, now)
		return
	}
	if !m.hasReadyServer() {
		s.Queue.Schedule(m, now.Add(s.UntilRead()))
		return
	}
	if m.hasGoroutine {
		// A reload has cancelled the previous run, but an external program may take a while to exit.
		s.Queue.Schedule(m, now.Add(cancelledRunPollInterval))
		return
	}

	isLeftToOthers := s.leaveToOtherDirectors(m, now)
	if isLeftToOthers {
		return
	}
	isSuspended := s.suspendDuringWindow(m, now)
	if isSuspended {
		return
	}

	mayStart := s.limiter.acquire(m, due)
	if mayStart {
		s.start(m, due, now)
	}
}

// start starts a run that the limiter has admitted.
func (s *Set) start(m *Monitor, due, now time.Time) {
	delay := now.Sub(due)
	s.recordLateness(delay, now)
	s.Counters.CountRun(delay, now)
	s.early.begin(m, now)

	target, err := s.targetWithPath(m)
	if err != nil {
		// The error is the director's, so the outcome stays unknown and the server keeps its state.
		s.runEnded(m, check.Result{Cause: check.Local, Reason: textfmt.OneLine(err.Error())}, now)
		return
	}
	m.hasLastingRun = m.usesPoller || m.check.BuiltIn
	if m.usesPoller {
		s.polling.enqueue(m, target)
		return
	}
	s.runInBackground(m, target)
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

// startNext returns the slot of a finished run to the limiter, and starts the run that gets it.
func (s *Set) startNext(now time.Time) {
	next, ok := s.limiter.release()
	if ok {
		s.start(next.monitor, next.due, now)
	}
}

// polling tracks the runs that a set has passed to the engine's [poller.Poller], which runs simple checks on
// non-blocking sockets instead of in a goroutine each.
type polling struct {
	// client is the set's handle on the poller. It is nil if there is no poller.
	client *poller.Asker

	// inFlight counts the runs whose results have not been collected.
	inFlight int

	// answers is kept only to reuse its memory.
	answers []poller.Answer
}

// restart abandons the runs in flight, and returns how many there were. Cancelling ctx aborts later runs.
func (p *polling) restart(ctx context.Context, poller *poller.Poller) (dropped int) {
	if poller == nil {
		return 0
	}
	dropped = p.inFlight
	p.inFlight = 0
	p.client = poller.Asker(ctx)
	return dropped
}

// enqueue passes a run to the poller, which starts it during the next [Set.Flush].
func (p *polling) enqueue(m *Monitor, target check.Target) {
	p.inFlight++
	p.client.Ask(poller.Question{Check: m.check.Probe, Target: target, Limit: m.timeout(), For: m})
}

// abortStopped ends the runs of stopped monitors, which would count towards the concurrency limit until their timeout.
func (p *polling) abortStopped() {
	if p.inFlight == 0 {
		return
	}
	p.client.Flush() // Only a run that has started can be aborted.
	p.client.Abort(func(m any) bool { return m.(*Monitor).stopped })
}

func (s *Set) canPoll(probe check.Check) bool { return s.Poller != nil && s.Poller.Takes(probe) }

// Flush has the poller start the runs that have become due. It returns when Flush must be called again, or the zero
// time if there is no need.
func (s *Set) Flush() (again time.Time) {
	if s.polling.client == nil {
		return time.Time{}
	}
	return s.polling.client.Flush()
}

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
