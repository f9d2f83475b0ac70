package engine

import (
	"context"
	"time"

	"luavs/engine/server"
)

// requestVerdict calls the Combiner of a server in the background, if it has one and each of its
// checks has a result.
func (l *loop) requestVerdict(srv *server.Server, s *service) {
	if !srv.StartCombiner() {
		return
	}
	v, combiner, generation := srv.View(s.actual), srv.Declared().Combiner, l.config.generation
	l.inBackground(func(ctx context.Context) func() {
		r := server.Combine(ctx, combiner, v)
		return func() {
			if generation != l.config.generation || srv.Removed() {
				return
			}
			first := srv.Combined(r, time.Now())
			if l.updateServer(srv, s, time.Now()) || first {
				l.changes.add(s, inputChanged)
			}
			if srv.CombineAgain() {
				l.requestVerdict(srv, s)
			}
		}
	})
}
