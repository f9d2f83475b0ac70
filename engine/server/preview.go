package server

import (
	"context"
	"time"

	"luavs/engine/model"
	"luavs/engine/monitor"
)

// Preview returns a view of a server whose checks have run once.
func Preview(ctx context.Context, service *model.Service, decl *model.Server, checks []*monitor.Monitor) *model.ServerView {
	srv := New(service, Declaration{Server: decl})
	srv.UseResults(ctx, checks)
	return srv.View(nil)
}

// UseResults gives a new server checks that have run once, for a preview. Without any, it is up.
func (srv *Server) UseResults(ctx context.Context, checks []*monitor.Monitor) {
	srv.checks = checks
	if srv.combined != nil && len(checks) > 0 {
		srv.combined.update(Combine(ctx, srv.decl.Combiner, srv.View(nil)), time.Now())
	}
	srv.Update(model.Mark{}, time.Now())
}
