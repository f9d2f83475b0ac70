package server

import (
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// RevertFailures makes every check up again that stopped getting responses after the given time. It also undoes what
// the failures of those checks did to the Combiner's state, the hold-down and the slow start.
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
		outageStart = schedule.Earliest(outageStart, began)
	}
	if outageStart.IsZero() {
		return false, false
	}

	if srv.combined != nil {
		srv.combined.revertSince(outageStart)
	}

	// If the server is still down for some other reason, its hold-down is deserved.
	isUpAgain := srv.currentRawHealth().state == model.StateUp
	recoveryChanged = isUpAgain && srv.recovery.wentDownSince(outageStart)
	if recoveryChanged {
		srv.recovery.revertDown()

		// The next Update would otherwise see a server that returns from a failure, and begin a slow start.
		srv.failed = false
	}
	return true, recoveryChanged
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

// revertSince undoes a result that took the server down at or after t. A call of the Combiner that is running was
// given the reverted failures, so its result will be discarded. No new call is needed now: the state from before the
// outage stands until the checks have results that count again, and those start the next call.
func (c *combinerState) revertSince(t time.Time) {
	c.discardNext = c.isRunning
	c.needsRerun = false

	wentDownSince := c.previous != nil && !c.wentDownAt.Before(t)
	if c.state != model.StateDown || !wentDownSince {
		return
	}
	c.state = model.StateUp
	c.result = c.previous.result
	c.advice = c.previous.advice
	c.previous = nil
}
