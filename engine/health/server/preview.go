package server

import (
	"context"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// UseResults gives a new server its state in a dry run, from checks that were made with [monitor.FromResult]. It calls
// the server's Combiner, if there is one, and waits for it. Without any checks, the server is up.
func (srv *Server) UseResults(ctx context.Context, checks []*monitor.Monitor) {
	srv.checks = checks
	if srv.combined != nil && len(checks) > 0 {
		result := Combine(ctx, srv.decl.Combiner, srv.View(nil))
		srv.combined.update(result, time.Now())
	}
	srv.Update(model.AdminState{}, time.Now())
}

// Supposing returns a copy of the server as it would be with other admin states and another force, which may be nil,
// if its checks confirmed their present results. The copy shares the checks, so it may only be read, and only in the
// loop.
func (srv *Server) Supposing(all model.AdminStateSet, force *model.OverrideRecord, now time.Time) *Server {
	supposed := *srv
	supposed.history = copyOf(srv.history)
	supposed.recovery = copyOf(srv.recovery)
	if srv.history != nil {
		supposed.history.overload = copyOf(srv.history.overload)
	}

	supposed.resumedAt = nil
	supposed.SetAdminState(all.InEffect())
	supposed.SetOtherAdminStates(all.Others())
	supposed.SetForce(force)
	supposed.updateForceEffect()
	if supposed.IsForced() {
		supposed.history.force.isDead = supposed.IsDead()
	}
	supposed.state = all.InEffect().State(supposed.Health())
	supposed.updateResponse(srv.state, now)
	supposed.updateWeight(now)
	return &supposed
}

func copyOf[T any](original *T) *T {
	if original == nil {
		return nil
	}
	return new(*original)
}
