package server

import (
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/ipvs"
)

// maxSavedText bounds a text that is saved, in bytes.
const maxSavedText = 512

// Saved returns the state of the server to save. It may overwrite and use spare.
func (srv *Server) Saved(spare []model.KeptCheck) model.KeptServer {
	k := model.KeptServer{
		Addr: srv.Addr(), State: srv.state, Health: srv.health, Since: srv.since, Reason: Truncate(srv.reason), Failed: srv.failed,
		Weight: srv.weight, Declared: srv.decl.Destination.Weight, Drain: srv.decl.Drain, Checks: slices.Grow(spare[:0], len(srv.checks))[:len(srv.checks)],
	}
	if p := srv.past; p != nil {
		k.Startup, k.Returned, k.TakenByPolicy, k.WasStandby = p.startup, p.returned, p.takenByPolicy, p.wasStandby
	}
	if srv.mark != nil {
		k.Mark = new(srv.mark.inEffect)
		k.OtherMarks = srv.mark.others
	}
	if r := srv.recovery; r != nil {
		k.Flaps, k.Held, k.HeldUntil, k.RampSince = r.flaps, r.held, r.heldUntil, r.slowStartSince
	}
	for i, m := range srv.checks {
		check := m.Kept()
		check.Reason, check.Memory = Truncate(check.Reason), Truncate(check.Memory)
		k.Checks[i] = check
	}
	if c := srv.combined; c != nil {
		r := c.resultToSave()
		k.Combined = &model.KeptCheck{State: c.state, Advice: c.advice, Reason: Truncate(r.Reason), Cause: r.Cause, Standby: r.Standby, Orphan: r.Orphan}
	}
	return k
}

// Truncate returns the part of a text that is saved.
func Truncate(text string) string { return text[:min(len(text), maxSavedText)] }

// Former returns a server that was saved and does not belong to its service any more, with what
// matters for its removal; nil if it was not saved.
func Former(service *model.Service, d ipvs.Destination, k *model.KeptServer) *Server {
	if k == nil {
		return nil
	}
	return &Server{service: service, decl: &model.Server{Destination: d, Drain: k.Drain}, weight: d.Weight, health: k.Health}
}

// WasInRotation is the reason of a server that counts as up because the kernel had it in rotation at
// the start.
const WasInRotation = "in rotation when LuaVS started"

// Restore starts the server from its saved state, which may be nil, or from the kernel's: a server in
// rotation counts as up, unless it is there only because max_change postponed its removal. One that
// was saved, and of which only the kernel tells that it is out of rotation, has to pass its checks.
func (srv *Server) Restore(k *model.KeptServer, inRotation, postponed bool) {
	switch chooseHealthSource(k, inRotation && !postponed) {
	case fromKernel:
		srv.Assume(health.StateUp, WasInRotation)
	case fromSaved:
		srv.restoreHealth(k)
		srv.passedOver = srv.health == health.StateUp && !inRotation
	case fromNothing:
		srv.unproven = k != nil
	}
}

// AwaitPass keeps the server from counting as up until its checks have run and agree, whatever they start from.
// It is for one that an adopted table has out of rotation: whoever managed that table may have found it dead.
// The server remembers this, because it may share its checks with one that is in rotation elsewhere.
func (srv *Server) AwaitPass() { srv.unproven = true }

// requirePass is for an unproven server whose checks are up. It withholds that health while it is only assumed.
func (srv *Server) requirePass() {
	srv.unproven = !srv.isUpSince(time.Time{})
	if srv.unproven {
		srv.health, srv.reason = health.StateUnknown, "out of rotation when LuaVS started; its checks have to pass first"
	}
}

// RestoreSuspended is Restore for a cold start, where checks normally begin without a state. A suspended
// check would then count as up without running, so it continues from the saved state of a server that was down.
func (srv *Server) RestoreSuspended(k *model.KeptServer, now time.Time) {
	if k == nil || k.Health != health.StateDown {
		return
	}
	for _, m := range srv.checks {
		if m.IsSuspended(now) {
			m.Restore(k.Checks, k.Health, k.Reason)
		}
	}
}

// A healthSource says where the health of a server comes from when the process starts.
type healthSource uint8

const (
	fromNothing healthSource = iota // its first result decides alone
	fromKernel                      // it is up, because it is in rotation
	fromSaved
)

// chooseHealthSource compares the saved state of a server with the kernel. Either may be out of date,
// because the process may have ended between saving and changing the kernel.
//
//	saved    by the last decision   in the kernel     source
//	nothing  -                      in rotation       kernel
//	nothing  -                      not in rotation   nothing
//	up       any                    in rotation       saved
//	up       in rotation            not in rotation   nothing: it was taken out since
//	up       not in rotation        not in rotation   saved: no decision selected it
//	down     in rotation            in rotation       saved: selected all the same
//	down     not in rotation        in rotation       kernel: it came up since
//	down     any                    not in rotation   saved
func chooseHealthSource(k *model.KeptServer, inRotation bool) healthSource {
	switch {
	case k == nil || k.Health == health.StateUnknown || k.Health == health.StateDown && !k.Serves && inRotation:
		if inRotation {
			return fromKernel
		}
		return fromNothing
	case k.Health == health.StateUp && k.Serves && !inRotation:
		return fromNothing
	}
	return fromSaved
}

func (srv *Server) restoreHealth(k *model.KeptServer) {
	srv.state, srv.health, srv.since, srv.reason, srv.failed = k.State, k.Health, k.Since, k.Reason, k.Failed
	if k.State == health.StateDraining || k.State == health.StateMaintenance {
		srv.resumed = new(time.Time) // if its marks have ended meanwhile, its checks have to pass first
	}
	checked := k.Health
	if k.HeldUntil.After(time.Now()) {
		checked = health.StateUp // the hold-down alone has it down
	}
	for _, m := range srv.checks {
		m.Restore(k.Checks, checked, k.Reason)
	}
	if c := srv.combined; c != nil && !c.answered {
		c.state, c.result.Reason = k.Health, k.Reason
		if k.Combined != nil {
			c.state, c.advice, c.result = k.Combined.State, k.Combined.Advice, k.Combined.Result()
		}
	}
}

// RestoreSettings restores the weight that was set, the startup, and the hold-down and slow start if they are
// declared. If the clock was set back, no hold-down gets longer than its maximum.
func (srv *Server) RestoreSettings(k *model.KeptServer, now time.Time) {
	if k == nil {
		return
	}
	srv.restorePast(k)
	srv.restoreStart(k, now)
	r := &recovery{flaps: k.Flaps, held: k.Held, heldUntil: schedule.Monotonic(k.HeldUntil, now), slowStartSince: schedule.Monotonic(k.RampSince, now)}
	if latest := now.Add(srv.decl.HoldDown.Max); r.heldUntil.After(latest) {
		r.heldUntil = latest
	}
	if r.flaps > 0 || !r.slowStartSince.IsZero() {
		srv.recovery = r
		srv.keepRecovery()
	}
	if k.Declared == srv.decl.Destination.Weight {
		srv.weight = k.Weight
	}
}
