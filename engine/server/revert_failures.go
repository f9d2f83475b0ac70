package server

import (
	"time"

	"luavs/engine/health"
	"luavs/engine/schedule"
)

// RevertFailures undoes the failures of checks that stopped getting responses after the given time, and their effects
// on the Combiner's verdict, the hold-down and the slow start.
//
// It is called when the director finds that it is cut off from the network. That takes several unresponsive servers to
// detect, and the first of them may be down by then. They should neither stay down nor be penalised on their return,
// because the outage was not theirs.
//
// It reports whether it found any such failure, and whether [Server.NextRecovery] may have changed.
func (srv *Server) RevertFailures(after time.Time) (found, recoveryChanged bool) {
	var outageStart time.Time
	for _, m := range srv.checks {
		began := m.RevertFailures(after)
		if !began.IsZero() {
			outageStart = schedule.Earliest(outageStart, began)
		}
	}
	if outageStart.IsZero() {
		return false, false
	}

	if srv.combined != nil {
		srv.combined.revertSince(outageStart)
	}

	// If the server is still down for some other reason, its hold-down is deserved.
	isUpAgain := srv.currentVerdict().state == health.StateUp
	if !isUpAgain || !srv.recovery.wentDownSince(outageStart) {
		return true, false
	}
	srv.recovery.revertDown()
	srv.failed = false
	return true, true
}

// wentDownSince reports whether the server last went down at or after t. It is false if r is nil.
func (r *recovery) wentDownSince(t time.Time) bool {
	return r != nil && !r.wentDownAt.IsZero() && !r.wentDownAt.Before(t)
}

// revertDown undoes the last call of recordDown.
func (r *recovery) revertDown() {
	r.flaps = r.flapsBefore
	r.slowStartSince = r.slowStartBefore
	r.heldUntil = time.Time{}
	r.wentDownAt = time.Time{}
}

// revertSince undoes a verdict that took the server down at or after t. A call of the Combiner that is running was
// given the reverted failures, so its result will be discarded.
func (c *combinedVerdict) revertSince(t time.Time) {
	c.discardNext = c.isRunning
	c.needsRerun = false

	wentDownSince := c.previous != nil && !c.wentDownAt.Before(t)
	if c.state != health.StateDown || !wentDownSince {
		return
	}
	c.state = health.StateUp
	c.result = c.previous.result
	c.advice = c.previous.advice
	c.previous = nil
}
