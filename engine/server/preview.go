package server

import (
	"context"
	"time"

	"luavs/engine/model"
	"luavs/engine/monitor"
)

// UseResults gives a new server its state in a dry run, from checks that were made with [monitor.FromResult]. It calls
// the server's Combiner, if there is one, and waits for it. Without any checks, the server is up.
func (srv *Server) UseResults(ctx context.Context, checks []*monitor.Monitor) {
	srv.checks = checks
	if srv.combined != nil && len(checks) > 0 {
		result := Combine(ctx, srv.decl.Combiner, srv.View(nil))
		srv.combined.update(result, time.Now())
	}
	srv.Update(model.Mark{}, time.Now())
}
