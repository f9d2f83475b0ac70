package vrrp

import "time"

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
