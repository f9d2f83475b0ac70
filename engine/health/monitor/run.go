package monitor

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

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
