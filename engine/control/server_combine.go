package control

import (
	"context"
	"time"

	"luavs/engine/health/server"
)

// runCombiner calls the function with which a policy combines the results of a server's checks into one state; see
// [model.Combiner]. It does nothing if there is no such function, or if a check has no result yet. The function runs in
// the background, and runs again if further results have arrived by the time it returns.
func (l *loop) runCombiner(srv *server.Server, s *service) {
	started := srv.StartCombiner()
	if !started {
		return
	}
	view := srv.View(s.actual)
	combiner := srv.Declared().Combiner
	generation := l.config.generation
	l.inBackground(func(ctx context.Context) func() {
		result := server.Combine(ctx, combiner, view)
		return func() {
			if generation != l.config.generation || s.roster.Find(srv.Addr()) != srv {
				return
			}
			isFirst := srv.Combined(result, time.Now())
			changed := l.updateServer(srv, s, time.Now())
			if changed || isFirst {
				l.changes.add(s, inputChanged)
			}
			l.catchUpCombiner(srv, s)
		}
	})
}

// catchUpCombiner calls the function if it has missed results, because the next one may be hours away.
func (l *loop) catchUpCombiner(srv *server.Server, s *service) {
	if srv.CombineAgain() {
		l.runCombiner(srv, s)
	}
}
