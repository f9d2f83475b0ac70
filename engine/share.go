package engine

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/engine/status"
	"luavs/ipvs"
)

// UseGroup has all policies share their checks and orders with other directors. Nil ends that; verdicts
// and orders stay as they are. Call it while Run runs.
func (e *Engine) UseGroup(ctx context.Context, g *share.Group) error {
	return e.do(ctx, func(loops loopSet) error {
		if e.group.Swap(g) == g {
			return nil
		}
		if g != nil {
			g.Orders.OnChange(e.replicated.add)
		}
		for _, l := range loops {
			l.send(func() { l.useGroup(g) })
		}
		return nil
	})
}

func (l *loop) useGroup(g *share.Group) {
	l.group = g
	l.monitors.UseGroup(g)
	for _, s := range l.services.all() {
		s.replica = nil
	}
	for _, s := range l.services.declared {
		l.changes.add(s, rotationChanged)
	}
}

// replicatedTopics name the services whose commands have changed in etcd. Any goroutine may use them.
type replicatedTopics struct {
	ready  chan struct{}
	topics sync.Map
}

func (o *replicatedTopics) add(keys []share.Key) {
	for _, k := range keys {
		o.topics.Store(k.Topic, nil)
	}
	select {
	case o.ready <- struct{}{}:
	default:
	}
}

// wakeReplicas has the loops look at the services with new commands.
func (e *Engine) wakeReplicas() {
	for topic := range e.replicated.topics.Range {
		e.replicated.topics.Delete(topic)
		key, _ := ipvs.ParseServiceKey(topic.(string)) // no policy has an invalid one
		if l := e.claims[key].owner; l != nil {
			l.send(func() {
				if s := l.services.declared[key]; s != nil {
					l.changes.add(s, rotationChanged)
				}
			})
		}
	}
}

// ShareConflict returns an error if two policies both call share.
func ShareConflict(c, other model.Config) error {
	if c.Share == nil || other.Share == nil || c.Name == other.Name {
		return nil
	}
	return fmt.Errorf("%s: share is already declared by policy %s, and applies to all; %w", c.Name, other.Name, ErrConflict)
}

// showClusterDrains adds to each marked server how far the directors are with its drain. The group may be nil.
func showClusterDrains(s *status.ServiceStatus, g *share.Group) {
	isMarked := func(srv status.ServerStatus) bool { return srv.Mark != nil }
	if g == nil || !slices.ContainsFunc(s.Servers, isMarked) {
		return
	}
	progress := g.DrainProgress(s.Service)
	for i, srv := range s.Servers {
		if srv.Mark != nil {
			s.Servers[i].ClusterDrain = new(progress(srv.Addr))
		}
	}
}
