package server

import (
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// A hold-down delays the return of a flapping server, and a slow start makes a return gradual. A failure that was the
// director's own is reverted, and causes neither.

// recovery tracks the two ways in which a server's return is delayed. A hold-down keeps a flapping server down for a
// while although its checks pass. A slow start raises the weight of a recovered server gradually.
type recovery struct {
	// flaps is the server's flap score; see [model.HoldDown.Flaps].
	flaps int

	// heldFor is the length of the latest hold-down, which ends at heldUntil.
	heldFor   time.Duration
	heldUntil time.Time

	// slowStartSince is when the slow start began. It is zero if none is in progress.
	slowStartSince time.Time

	// isCold is true if the server gets a slow start when it next comes up, although no check of this process may have
	// seen it fail just before: it is new, was held down when the process started, or has recovered during a drain.
	isCold bool

	// lowersWeight is true while the slow start has an effect, which it cannot have on a weight of 1.
	lowersWeight bool

	// fullWeight is the weight that the server would have without the slow start.
	fullWeight int

	// timer fires at the end of the hold-down, or at the next step of the slow start.
	timer schedule.Func

	// wentDownAt is when the server last went down, and the other two fields hold the values from before that.
	// [Server.RevertFailures] restores them, and clears wentDownAt.
	wentDownAt      time.Time
	flapsBefore     int
	slowStartBefore time.Time
}

// startRecovery is called when the server has changed its state. It begins a hold-down if the server has gone down.
// It begins a slow start if the server has come up after a failure, after maintenance, or for the first time after
// [Server.JoinSlowly]. A drained server needs none if it has kept running; see [Server.recordRepair].
func (srv *Server) startRecovery(before snapshot, now time.Time) {
	hasHoldDown := srv.decl.HoldDown.Base > 0
	hasSlowStart := srv.decl.SlowStart > 0
	if !hasHoldDown && !hasSlowStart {
		return
	}
	if srv.recovery == nil {
		srv.recovery = &recovery{}
	}
	r := srv.recovery

	if before.state == model.StateUp && srv.state == model.StateDown {
		holdDown := srv.decl.HoldDown
		wasUpByForce := before.health != model.StateUp
		if srv.doubt != nil || wasUpByForce {
			// A doubted server has to return as soon as it is needed, and the end of a force is no new failure.
			holdDown = model.HoldDown{}
		}
		// A saved time lies in the future if the clock was set back.
		uptime := max(now.Sub(before.since), 0)
		r.recordDown(holdDown, uptime, now)
		return
	}

	isCold := before.failed || before.state == model.StateMaintenance || r.isCold
	if srv.state == model.StateUp && isCold && hasSlowStart {
		r.slowStartSince = now
		r.isCold = false
	}
}

// recordRepair saves the slow start of a server that recovers during a drain for the time when it is resumed.
func (srv *Server) recordRepair(before snapshot) {
	hasRecovered := before.failed && !srv.failed
	if !hasRecovered || !srv.IsTakenOut() || srv.decl.SlowStart == 0 {
		return
	}
	if srv.recovery == nil {
		srv.recovery = &recovery{}
	}
	srv.recovery.isCold = true
}

// recordDown ends the slow start, and begins the hold-down, of a server that has gone down after being up for uptime.
func (r *recovery) recordDown(holdDown model.HoldDown, uptime time.Duration, now time.Time) {
	r.wentDownAt = now
	r.slowStartBefore = r.slowStartSince
	r.slowStartSince = time.Time{}
	if holdDown.Base == 0 {
		return
	}

	// The method Flaps lowers the score after a long uptime, and then adds one for this failure. Undoing the failure
	// must keep the lowering, so flapsBefore is not simply the old score.
	r.flaps = holdDown.Flaps(r.flaps, uptime)
	r.flapsBefore = r.flaps - 1
	r.heldFor = holdDown.Hold(r.flaps)
	r.heldUntil = now.Add(r.heldFor)
}

// JoinSlowly makes a new server go through its slow start, if it declares one, when it first comes up.
func (srv *Server) JoinSlowly() {
	if srv.decl.SlowStart > 0 {
		srv.recovery = &recovery{isCold: true}
	}
}

// RecoveryTimer returns the timer that the caller should set to [Server.NextRecovery]. It returns nil if the server
// needs none.
func (srv *Server) RecoveryTimer() *schedule.Func {
	if srv.recovery == nil {
		return nil
	}
	return &srv.recovery.timer
}

// NextRecovery returns when [Server.Update] must next be called, because the hold-down ends or the slow start takes
// its next step. It returns the zero time if neither is in progress.
func (srv *Server) NextRecovery(now time.Time) time.Time {
	if srv.recovery.isHeldDown(now) {
		return srv.recovery.heldUntil
	}
	if srv.recovery.isInSlowStart() {
		return now.Add(model.SlowStartStep(srv.decl.SlowStart))
	}
	return time.Time{}
}

// pruneRecovery ends a hold-down or a slow start that the server's declaration no longer asks for.
func (srv *Server) pruneRecovery() {
	r := srv.recovery
	if r == nil {
		return
	}
	hasHoldDown := srv.decl.HoldDown.Base > 0
	hasSlowStart := srv.decl.SlowStart > 0
	if !hasHoldDown && !hasSlowStart {
		srv.recovery = nil
		return
	}

	if !hasHoldDown {
		r.flaps = 0
		r.flapsBefore = 0
		r.heldFor = 0
		r.heldUntil = time.Time{}
	}
	if !hasSlowStart {
		r.slowStartSince = time.Time{}
		r.slowStartBefore = time.Time{}
		r.isCold = false
	}
}

// isHeldDown reports whether a hold-down is in progress. It is false if r is nil.
func (r *recovery) isHeldDown(now time.Time) bool { return r != nil && now.Before(r.heldUntil) }

// IsOnlyHeldDown implements [model.ServerView.OnlyHeldDown].
func (srv *Server) IsOnlyHeldDown() bool {
	if srv.health != model.StateDown || srv.recovery == nil || srv.recovery.heldUntil.IsZero() {
		return false
	}
	return srv.applyRegistry(srv.checkedHealth()).state == model.StateUp
}

// isInSlowStart reports whether a slow start is in progress. It is false if r is nil.
func (r *recovery) isInSlowStart() bool { return r != nil && !r.slowStartSince.IsZero() }

// holdDownReason explains why the server is down although its checks are up, and when that ends.
func (r *recovery) holdDownReason() string {
	return fmt.Sprintf("held down %v, went down %d times; its checks pass again, so it returns at %s",
		r.heldFor, r.flaps, r.endOfHoldDown())
}

func (r *recovery) endOfHoldDown() string { return r.heldUntil.Local().Format(time.TimeOnly + " MST") }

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
