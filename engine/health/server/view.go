package server

import (
	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// View returns an immutable snapshot of the server, which is the cached one if there is one. A new snapshot takes its
// connection counters from entry, the service as it was last read from the kernel. If entry is nil, they are zero.
func (srv *Server) View(entry *ipvs.Entry) *model.ServerView {
	if srv.view != nil {
		return srv.view
	}
	return srv.newView(entry)
}

// KeepView is like [Server.View], but also caches the snapshot until the server changes.
func (srv *Server) KeepView(entry *ipvs.Entry) *model.ServerView {
	srv.view = srv.View(entry)
	return srv.view
}

// DropView discards the cached snapshot, because it is out of date or to free its memory.
func (srv *Server) DropView() { srv.view = nil }

// HasView reports whether a snapshot is cached.
func (srv *Server) HasView() bool { return srv.view != nil }

func (srv *Server) newView(entry *ipvs.Entry) *model.ServerView {
	v := &model.ServerView{
		Service:     srv.service.Spec.ServiceKey,
		Name:        srv.decl.Name,
		Origin:      srv.Origin(),
		Tags:        srv.decl.Tags,
		Destination: srv.Destination(),
		Configured:  srv.Weight(),
		IsZeroed:    srv.isZeroed,
		State:       srv.State(),
		Since:       srv.since,
		Reason:      srv.reason,
		Health:      srv.health,
		WhyDown:     srv.downReason(),
		Doubt:       srv.Doubt(),
		Replaced:    srv.isDistrusted,
		Declared:    srv.decl.Destination.Weight,
		AdminState:  srv.AdminState(),
		Suspect:     srv.Suspension(),
		PassedOver:  srv.passedOver,
		Disputed:    srv.FailsOnlyInRegistry() && len(srv.checks) > 0,
		Checks:      make([]model.CheckView, len(srv.checks)),
	}
	v.FailsInRegistry = srv.FailsInRegistry() && srv.RegistryDoubt() == ""
	v.RefusesClients = srv.MayRefuseClients()
	if srv.decl.Drain > 0 || srv.decl.NoDrain {
		v.Drain = new(srv.decl.Drain)
	}
	for i, m := range srv.checks {
		v.Checks[i] = m.View()
		v.LastResponse = schedule.Latest(v.LastResponse, m.LastResponseOf(srv.Addr()))
	}

	if counters := plan.DestinationAt(entry, srv.Addr()); counters != nil {
		v.Active = counters.Active
		v.Inactive = counters.Inactive
		v.Sessions = counters.Persistent
		v.Stats = counters.Stats
	}
	if srv.HasForce() {
		v.Force = srv.history.force.command
	}
	v.OtherAdminStates = srv.OtherAdminStates()
	if c := srv.combined; c != nil && c.hasResult {
		v.Combined = new(c.result)
	}
	if c := srv.combined; c != nil && c.ignoresFailure(srv.checks) {
		v.Combined = &check.Result{Outcome: check.Unknown, Reason: missingReport(srv.checks)}
	}
	if h := srv.history; h != nil {
		v.Startup = h.startup
		v.Unconfirmed = h.unconfirmed
		v.Joining = h.isJoining
		v.Downtime = h.downtime
		v.Returned = h.returned
		v.WasStandby = h.wasStandby
		v.Promoted = h.promoted
		if h.impairment != (impairment{}) {
			v.ImpairedSince = h.impairedSince
		}
	}
	if r := srv.recovery; r != nil {
		v.Flaps = r.flaps
		v.HeldUntil = r.heldUntil
		v.OnlyHeldDown = srv.IsOnlyHeldDown()
		v.InSlowStart = r.lowersWeight
		// A server that waits for its registry would have no weight without the slow start either.
		if srv.effectiveWeight > 0 {
			v.WithheldWeight = srv.fullWeight() - srv.effectiveWeight
		}
	}
	return v
}
