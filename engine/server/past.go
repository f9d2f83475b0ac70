package server

import (
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/schedule"
)

// A past is what remedies and rolls ask of a server afterwards, because they must not depend on having seen a
// transition. See [model.ServerView] for the fields.
type past struct {
	startup       *model.Startup // it never changes
	returned      time.Time
	unconfirmed   bool // only with a startup
	takenByPolicy bool
	wasStandby    bool
	wasOut        bool // it has been new, marked or failed since it was last healthy
}

func (srv *Server) readPast() past {
	if srv.past == nil {
		return past{}
	}
	return *srv.past
}

func (srv *Server) editPast() *past {
	if srv.past == nil {
		srv.past = &past{}
	}
	return srv.past
}

// BeginStartup records that the server was just added.
func (srv *Server) BeginStartup(now time.Time) { srv.editPast().beginStartup(now, 0) }

func (p *past) beginStartup(now time.Time, grace time.Duration) {
	next := model.Startup{Since: now}
	if p.startup != nil {
		next.Awaited = p.startup.Awaited
	}
	if grace > 0 {
		next.Awaited = schedule.Latest(next.Awaited, now.Add(grace))
	}
	p.startup, p.unconfirmed, p.wasOut = &next, true, true
}

// noteMarkChange is called before the mark in effect is replaced. The end of a remedy's mark begins no startup,
// because a remedy has its own pause between runs.
func (srv *Server) noteMarkChange(next model.Mark, now time.Time) {
	if old := srv.Mark(); old.Kind != "" && old.Owner != next.Owner && old.Owner != model.OwnerRemedy {
		srv.editPast().beginStartup(now, old.Grace)
	}
	if kind := next.Owner.Kind(); kind == model.OwnerPolicy || kind == model.OwnerRemedy {
		srv.editPast().takenByPolicy = true
	}
}

// updatePast ends the startup of a server that is healthy, and records when one returns. It reports whether the
// checks have just confirmed its state.
func (srv *Server) updatePast(now time.Time) (confirmed bool) {
	hasFailed := srv.failed && !srv.HasOtherRole() && !srv.registry.isUnexamined()
	isOut := srv.IsMarked() || hasFailed
	if !isOut && srv.past == nil {
		return false
	}
	p := srv.editPast()
	if p.unconfirmed && srv.checksAgreeSince(p.startup.Since) {
		p.unconfirmed, confirmed = false, true
	}
	switch {
	case isOut:
		p.wasOut = true
	case srv.State() == health.StateUp, srv.HasOtherRole():
		if p.wasOut {
			p.returned, p.wasOut = now, false
		}
		if !p.unconfirmed {
			p.startup = nil
		}
	}
	return confirmed
}

func (srv *Server) checksAgreeSince(t time.Time) bool {
	return !slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool { return !m.AgreesSince(t) })
}

// IsUnconfirmed reports whether the server was added or resumed, and some of its checks have not looked at it since.
func (srv *Server) IsUnconfirmed() bool { return srv.readPast().unconfirmed }

func (srv *Server) restorePast(k *model.KeptServer) {
	srv.past = nil
	p := past{startup: k.Startup, returned: k.Returned, unconfirmed: k.Startup != nil, takenByPolicy: k.TakenByPolicy, wasStandby: k.WasStandby}
	if p != (past{}) {
		srv.past = new(p)
	}
}
