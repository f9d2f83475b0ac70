package control

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/server"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// UseGroup makes all policies share their check results and operator commands with the other directors of a group. A
// nil group ends the sharing, and the present results and commands stay in effect. Call it while Run is running.
func (e *Engine) UseGroup(ctx context.Context, g *cluster.Group) error {
	return e.do(ctx, func(loops loopSet) error {
		previous := e.group.Swap(g)
		if previous == g {
			return nil
		}
		var shared override.Records
		if g != nil {
			g.Overrides.OnChange(e.changed.addKeys)
			shared = g.Overrides
		}
		e.shared.commands.Share(shared)
		for _, l := range loops {
			l.send(func() { l.useGroup(g) })
		}
		return nil
	})
}

// useGroup switches the loop to another group, or to none. The next cycle merges its commands.
func (l *loop) useGroup(g *cluster.Group) {
	l.group = g
	l.monitors.UseGroup(g)
	for _, s := range l.services.declared {
		l.changes.add(s, rotationChanged)
	}
}

// changedTopics collects the services whose commands have changed in the cluster, or whose runs have ended, until the
// engine wakes their loops. A topic is the formatted key of a service. Any goroutine may use it.
type changedTopics struct {
	// ready receives a value after topics were added.
	ready chan struct{}
	// topics is a set of strings.
	topics sync.Map
}

func (r *changedTopics) addKeys(keys []cluster.Key) {
	for _, key := range keys {
		r.add(key.Topic)
	}
}

func (r *changedTopics) add(topic string) {
	r.topics.Store(topic, nil)
	select {
	case r.ready <- struct{}{}:
	default:
	}
}

// wakeChanged makes the loops update the commands of the changed topics.
func (e *Engine) wakeChanged() {
	for topic := range e.changed.topics.Range {
		e.changed.topics.Delete(topic)
		// An invalid topic gives the zero key, which no loop owns.
		key, _ := ipvs.ParseServiceKey(topic.(string))
		l := e.owners[key].owner
		if l == nil {
			e.reportUndeclared(topic.(string))
			continue
		}
		l.send(func() {
			if s := l.services.declared[key]; s != nil {
				l.changes.add(s, rotationChanged)
			}
		})
	}
}

// reportUndeclared reports all drains of a virtual server that this director lacks as finished, so that none waits for it.
func (e *Engine) reportUndeclared(topic string) {
	mayDeclareIt, _ := e.firstLoad.Progress()
	if g := e.group.Load(); g != nil && !mayDeclareIt {
		g.ReportDrained(topic, g.Overrides.Revisions(topic))
	}
}

// groupStatus returns nil if this director shares nothing.
func (l *loop) groupStatus() *cluster.Status {
	if l.group == nil {
		return nil
	}
	return l.group.Status()
}

// reportDrained tells the other directors which servers are out of the kernel's table, and will stay out.
func (l *loop) reportDrained(s *service) {
	if l.group == nil {
		return
	}
	var drained cluster.Revisions
	if s.isManaged() && !s.removing {
		hasFinished := func(addr netip.AddrPort) bool {
			return !s.entry.MayHave(addr) && !plan.HasAddr(s.drains.Held(), addr)
		}
		drained = s.commands.Drained(s.roster.All(), hasFinished)
		isInTable := func(srv *server.Server) bool { return !hasFinished(srv.Addr()) }
		isClosed := s.describeClosure(time.Now()) != nil
		if isClosed && !slices.ContainsFunc(s.roster.All(), isInTable) {
			s.commands.AddDrainedClosure(drained)
		}
	}
	l.group.ReportDrained(s.key().String(), drained)
}

// showClusterDrains adds to the status of a closed service, and of each drained server, how far the directors of the
// group are with the drain. The group may be nil.
func showClusterDrains(s *status.ServiceStatus, g *cluster.Group) {
	if g != nil && s.Closure != nil {
		progressOf := g.DrainProgress(s.Service)
		s.ClusterDrain = new(progressOf(override.AllServers.String()))
	}
	isTakenOut := func(srv status.ServerStatus) bool { return srv.AdminState != nil }
	if g == nil || !slices.ContainsFunc(s.Servers, isTakenOut) {
		return
	}
	progress := g.DrainProgress(s.Service)
	for i, srv := range s.Servers {
		if srv.AdminState != nil {
			s.Servers[i].ClusterDrain = new(progress(srv.Addr))
		}
	}
}
