package server

import (
	"fmt"
	"time"

	"luavs/engine/health"
	"luavs/engine/schedule"
)

// recovery is the hold-down and the slow start of a server.
type recovery struct {
	flaps          int
	held           time.Duration // length of the last hold-down; zero: there was none
	heldUntil      time.Time
	slowStartSince time.Time     // zero: it has its full weight
	isJoining      bool          // it gets a slow start when it is first up
	lowersWeight   bool          // the slow start does; it cannot lower a weight of 1
	due            schedule.Func // the end of the hold-down, or the next step of the slow start

	// For RevertFailures.
	wentDownAt      time.Time // when it last went down; zero: never, or that was reverted
	flapsBefore     int
	slowStartBefore time.Time
}

// transition describes the state that a server has left.
type transition struct {
	old    health.State
	lasted time.Duration
	failed bool // it was down because a check had failed
}

// startRecovery begins a hold-down if the server went down, or a slow start if it recovered or joins.
func (srv *Server) startRecovery(from transition, now time.Time) {
	d := srv.decl
	if d.HoldDown.Base == 0 && d.SlowStart == 0 {
		return
	}
	if srv.recovery == nil {
		srv.recovery = &recovery{}
	}
	switch {
	case srv.state == health.StateDown && from.old == health.StateUp:
		srv.recovery.wentDown(d.HoldDown, from.lasted, now)
	case srv.state == health.StateUp && (from.failed || from.old == health.StateMaintenance || srv.recovery.isJoining) && d.SlowStart > 0:
		srv.recovery.slowStartSince, srv.recovery.isJoining = now, false
	}
}

// JoinSlowly gives a new server its slow start, if it has one, when it is first up.
func (srv *Server) JoinSlowly() {
	if srv.decl.SlowStart > 0 {
		srv.recovery = &recovery{isJoining: true}
	}
}

// RecoveryTimer returns the timer for the time that [Server.NextRecovery] returns, or nil if the
// server needs none.
func (srv *Server) RecoveryTimer() *schedule.Func {
	if srv.recovery == nil {
		return nil
	}
	return &srv.recovery.due
}

// NextRecovery returns when to update the server, because its hold-down ends or its slow start takes
// the next step; the zero time is never.
func (srv *Server) NextRecovery(now time.Time) time.Time {
	switch r := srv.recovery; {
	case r.isHeldDown(now):
		return r.heldUntil
	case r != nil && !r.slowStartSince.IsZero():
		return now.Add(health.SlowStartStep(srv.decl.SlowStart))
	}
	return time.Time{}
}

// keepRecovery ends a hold-down or slow start that is not declared any more.
func (srv *Server) keepRecovery() {
	r := srv.recovery
	if r == nil {
		return
	}
	hold, slow := srv.decl.HoldDown.Base > 0, srv.decl.SlowStart > 0
	if !hold && !slow {
		srv.recovery = nil
		return
	}
	if !hold {
		r.flaps, r.held, r.heldUntil, r.flapsBefore = 0, 0, time.Time{}, 0
	}
	if !slow {
		r.slowStartSince, r.slowStartBefore, r.isJoining = time.Time{}, time.Time{}, false
	}
}

// isHeldDown reports whether the server is held down.
func (r *recovery) isHeldDown(now time.Time) bool { return r != nil && now.Before(r.heldUntil) }

// reason returns why a server is down although its checks are up; of is the reason of those.
func (r *recovery) reason(of string) string {
	return fmt.Sprintf("held down %v, went down %d times: %s", r.held, r.flaps, of)
}

// wentDown begins the hold-down of a server that was up for some time.
func (r *recovery) wentDown(d health.HoldDown, up time.Duration, now time.Time) {
	r.wentDownAt, r.slowStartBefore, r.slowStartSince = now, r.slowStartSince, time.Time{}
	if d.Base == 0 {
		return
	}
	r.flaps = d.Flaps(r.flaps, up)
	r.flapsBefore = r.flaps - 1
	r.held = d.Hold(r.flaps)
	r.heldUntil = now.Add(r.held)
}
