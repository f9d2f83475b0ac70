// Package forcewatch notices when a fit function reads a virtual server in which a server is up only by force.
package forcewatch

import (
	"context"
	"slices"
	"sync/atomic"

	"luavs/engine/health"
	"luavs/engine/model"
)

// A Watch follows the calls of one function, which must not overlap.
type Watch struct{ sawForce atomic.Bool }

// A call is one call of the function. The VM lock guards it.
type call struct {
	watch *Watch

	// searched is the view that was read last. A loop over its servers reads it again for each of them.
	searched *model.ServiceView
}

type callKey struct{}

// Begin returns the context for a new call.
func (w *Watch) Begin(ctx context.Context) context.Context {
	w.sawForce.Store(false)
	return context.WithValue(ctx, callKey{}, &call{watch: w})
}

// SawForce reports whether the latest call has read such a virtual server.
func (w *Watch) SawForce() bool { return w.sawForce.Load() }

// Note records a read of a virtual server, unless it happens outside a watched call.
func Note(ctx context.Context, v *model.ServiceView) {
	c, isWatched := ctx.Value(callKey{}).(*call)
	if !isWatched || c.searched == v {
		return
	}
	c.searched = v
	if slices.ContainsFunc(v.Servers, isUpByForce) {
		c.watch.sawForce.Store(true)
	}
}

func isUpByForce(srv *model.ServerView) bool {
	return srv.Force != nil && srv.State == health.StateUp && srv.Health != health.StateUp
}
