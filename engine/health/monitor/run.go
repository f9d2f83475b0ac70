package monitor

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A check that is due runs as soon as the limiter admits it, on the poller if that takes it and otherwise in a goroutine.
// Each run that ends passes its slot on.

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
