package server

import (
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// View returns a view of the server, with the counters of the service's entry in the kernel.
func (srv *Server) View(in *ipvs.Entry) *model.ServerView {
	if srv.view != nil {
		return srv.view
	}
	return srv.newView(in)
}

// KeepView is View, and stores the view until the server changes.
func (srv *Server) KeepView(in *ipvs.Entry) *model.ServerView {
	srv.view = srv.View(in)
	return srv.view
}

// DropView drops the stored view, because it is out of date or not needed.
func (srv *Server) DropView() { srv.view = nil }

// HasView reports whether a view is stored.
func (srv *Server) HasView() bool { return srv.view != nil }

func (srv *Server) newView(in *ipvs.Entry) *model.ServerView {
	v := &model.ServerView{
		Service:     srv.service.Spec.ServiceKey,
		Name:        srv.decl.Name,
		Origin:      srv.Origin(),
		Tags:        srv.decl.Tags,
		Destination: srv.Destination(),
		Configured:  srv.weight,
		State:       srv.State(),
		Since:       srv.since,
		Reason:      srv.reason,
		Health:      srv.health,
		WhyDown:     srv.whyDown(),
		Declared:    srv.decl.Destination.Weight,
		Mark:        srv.Mark(),
		Suspect:     srv.Suspension(),
		PassedOver:  srv.passedOver,
		Disputed:    srv.FailsOnlyInRegistry() && len(srv.checks) > 0,
		Checks:      make([]model.CheckView, len(srv.checks)),
	}
	if e := plan.DestinationAt(in, srv.Addr()); e != nil {
		v.Active, v.Inactive, v.Stats = e.Active, e.Inactive, e.Stats
	}
	if srv.mark != nil {
		v.OtherMarks = srv.mark.others
	}
	if c := srv.combined; c != nil && c.answered {
		v.Combined = new(c.result)
	}
	if p := srv.past; p != nil {
		v.Startup, v.Unconfirmed, v.Returned, v.TakenByPolicy = p.startup, p.unconfirmed, p.returned, p.takenByPolicy
		v.WasStandby = p.wasStandby
	}
	if r := srv.recovery; r != nil {
		v.Flaps = r.flaps
		v.HeldUntil = r.heldUntil
		v.InSlowStart = r.lowersWeight
	}
	for i, m := range srv.checks {
		v.Checks[i] = m.View()
	}
	return v
}
