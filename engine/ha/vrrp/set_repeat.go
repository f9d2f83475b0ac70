package vrrp

import (
	"slices"
	"time"

	"luavs/engine/model/history"
)

// A director that has stayed master gets the event master again if a handler may have undone its work, but only a few
// times in a row.

// A masterRepeat decides when a director that has stayed master gets the event master again. A handler of unfit, or of
// backup for a deleted spec, may have stopped what the handler of master has started. Without such a handler there is
// no repeat, so that a short outage does not run the scripts of a takeover.
type masterRepeat struct {
	isOwed bool

	// awaitsFit is true if a handler has seen unfit, and fit has not followed yet.
	awaitsFit bool

	// withdrawn has the deleted specs whose handlers may still be running. They run concurrently with those of this
	// spec, and must not have the last word.
	withdrawn []Spec

	limit repeatLimit

	// hasGivenUp is true from a repeat that the limit has refused until the next master.
	hasGivenUp bool
}

// noteEvent takes an event of a spec. Call it before the policy gets the event, whose handlers would end a quiet time.
func (r *masterRepeat) noteEvent(spec Spec, kind history.Kind) {
	switch kind {
	case history.Unfit:
		r.awaitsFit = spec.hasHandler(Unfit)
		r.limit.noteUnfit(spec)
	case history.Fit:
		r.isOwed = r.isOwed || r.awaitsFit
		r.awaitsFit = false
		r.limit.noteFit()
	case history.Master:
		r.dropHandled()
		r.isOwed = len(r.withdrawn) > 0
		r.hasGivenUp = false
	}
}

// noteWithdrawn takes the specs that a reload has deleted. Only those of the given policies count.
func (r *masterRepeat) noteWithdrawn(all []Spec, policies ...string) {
	for _, spec := range all {
		if slices.Contains(policies, spec.Policy) && spec.hasHandler(Backup) {
			r.isOwed = true
			r.limit.reset()
			r.withdrawn = append(r.withdrawn, spec)
		}
	}
}

// isWithheld reports whether the limit has refused a repeat, or delays one. A worker may be stopped in either case.
func (r *masterRepeat) isWithheld() bool {
	isDelayed := r.isOwed && r.limit.hasOneLeft()
	return r.hasGivenUp || isDelayed
}

// resume restarts the count at an operator's command, and makes up for a withheld repeat.
func (r *masterRepeat) resume() {
	r.limit.reset()
	r.isOwed = r.isOwed || r.hasGivenUp
}

func (r *masterRepeat) dropHandled() {
	r.withdrawn = slices.DeleteFunc(r.withdrawn, func(s Spec) bool { return !s.isHandling() })
}

// isDue also consults the status, because a worker that is restarted raises no fit.
func (r *masterRepeat) isDue(now Status) bool {
	staysStopped := r.awaitsFit && !now.Fit
	mustWait := len(r.withdrawn) > 0 || r.limit.mustWait()
	return r.isOwed && !staysStopped && !mustWait
}

// raise repeats master, or gives up if the limit is reached.
func (r *masterRepeat) raise(spec Spec) {
	r.isOwed = false
	r.hasGivenUp = r.limit.isReached()
	if r.hasGivenUp || spec.RepeatMaster == nil {
		return
	}
	// Without a handler, a repeat cannot cause an outage, and nobody would miss it.
	if spec.hasHandler(Master) {
		r.limit.count++
	}
	spec.RepeatMaster()
}

func (s Spec) isHandling() bool { return s.IsHandling != nil && s.IsHandling() }

func (s Spec) hasHandler(event string) bool { return s.Handles != nil && s.Handles(event) }

// repeatMasters raises the repeats that are due for a policy. The state has not changed, so no watcher is told.
func (s *Set) repeatMasters(policy string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, d := range s.declared {
		if d.Spec.Policy != policy {
			continue
		}
		// The report alone would include a director that does not know yet whether it may keep its VIPs.
		isMaster := d.lastState.Kind == history.Master && s.reported[name].State == Master
		for spec, repeat := range d.listeners() {
			repeat.dropHandled()
			repeat.limit.noteHandlers(spec)
			if isMaster && repeat.isDue(s.reported[name]) {
				repeat.raise(spec)
			}
			isSettled := s.reported[name].Fit && !repeat.awaitsFit && !repeat.isOwed
			if isMaster && isSettled && spec.RunPostponed != nil {
				spec.RunPostponed()
			}
		}
	}
}

const (
	// maxRepeats is the number of repeats between two quiet times.
	maxRepeats = 3

	// quietTime is how long the director must be eligible, with no handler running, for the count to restart.
	quietTime = 10 * time.Minute

	// steadyTime is how long it must be eligible, with no handler beginning, if a handler keeps running, as one does that
	// watches over a worker. A handler that works for longer and then restarts the service looks the same, and loops.
	steadyTime = time.Hour

	// lastRepeatWait saves the last repeat for the end of any flapping. It must be well below quietTime, or the handlers
	// of two VIPs could renew each other's repeats.
	lastRepeatWait = 5 * time.Minute
)

// A repeatLimit ends the loop in which a master handler restarts a service, and so causes the next unfit and its own
// repeat. The events do not tell that from real outages, so repeats are counted. They end if the damage of a handler
// shows within quietTime of its return and steadyTime of its call, however long the service then takes to start.
type repeatLimit struct {
	count int

	// changedAt is when the eligibility last changed, calledAt when a handler last began, and handledAt when one last ran.
	changedAt time.Time
	calledAt  time.Time
	handledAt time.Time
}

// noteHandlers must be called regularly, because a new version of the policy may not know of earlier handlers.
func (l *repeatLimit) noteHandlers(spec Spec) {
	if handledAt := spec.lastHandled(); handledAt.After(l.handledAt) {
		l.handledAt = handledAt
	}
	if spec.CalledAt != nil && spec.CalledAt().After(l.calledAt) {
		l.calledAt = spec.CalledAt()
	}
}

// noteUnfit restarts the count if the outage directly follows a quiet or steady time. An earlier one proves nothing,
// because a postponed handler may have run since.
func (l *repeatLimit) noteUnfit(spec Spec) {
	l.noteHandlers(spec)
	quiet := min(time.Since(l.changedAt), time.Since(l.handledAt))
	steady := min(time.Since(l.changedAt), time.Since(l.calledAt))
	if quiet >= quietTime || steady >= steadyTime {
		l.reset()
	}
	l.changedAt = time.Now()
}

func (l *repeatLimit) noteFit() { l.changedAt = time.Now() }

func (l *repeatLimit) reset() { l.count = 0 }

func (l *repeatLimit) mustWait() bool {
	return l.hasOneLeft() && time.Since(l.changedAt) < lastRepeatWait
}

func (l *repeatLimit) hasOneLeft() bool { return l.count == maxRepeats-1 }

func (l *repeatLimit) isReached() bool { return l.count >= maxRepeats }

// lastHandled returns when a handler of the spec was last running, or the zero time.
func (s Spec) lastHandled() time.Time {
	switch {
	case s.isHandling():
		return time.Now()
	case s.HandledAt != nil:
		return s.HandledAt()
	}
	return time.Time{}
}
