package engine

import (
	"maps"
	"time"

	"luavs/engine/model"
	"luavs/engine/server"
	"luavs/ipvs"
)

// A successor is an observer that continues from that of the config which it replaces. TakeOver must not block. It
// returns hints about what the reload has left undone.
type successor interface {
	TakeOver(previous model.Observer) (hints []string)
}

// activate makes a config active. The state of services, servers and checks is kept if the config
// declares them again: services with the same key, servers with the same address, checks with the
// same ID. Code of the last config can change nothing any more.
func (l *loop) activate(c model.Config) {
	if c.Handle != nil && c.Restarted == "" {
		l.log.Info("policy applied")
	}
	first := l.config.generation == 0
	l.config.work.reportLost("the policy was reloaded or removed")
	l.startGeneration()
	l.config.since, l.config.restarted, l.config.failures = time.Now(), c.Restarted, c.Failures
	l.config.problems, l.config.console = c.Problems, c.Console
	l.config.work = policyWork{policy: l.name, list: c.Work, log: l.log, journal: l.events.journal}
	l.jobs.StopAll()
	l.setHandle(c.Handle)
	l.config.hints = nil
	if next, ok := c.Observer.(successor); ok && !first {
		l.config.hints = next.TakeOver(l.events.observer)
	}
	l.events.observer = c.Observer
	l.monitors.Configure(c)
	assigned := l.monitors.BeginAssign(true)
	l.declare(c.Services)
	l.tracks.Declare(c.Tracks, l.monitors, l.config.since)
	assigned()
	l.windows.Declare(c.Windows, time.Now())
	l.declarePaths()
	l.declareObserved()
	for _, j := range c.Jobs {
		l.jobs.Start(j)
	}
	l.readAfterReload()
	l.counted.Loads++
	kind := model.EventReload
	if first {
		kind = model.EventStart
	}
	l.events.record(event{kind: kind})
}

// declare replaces the declared services of the loop, and removes those that are not declared
// any more.
func (l *loop) declare(decls []model.Service) {
	old, sequence := maps.Clone(l.services.declared), make([]ipvs.ServiceKey, len(decls))
	for i := range decls {
		sequence[i] = decls[i].Spec.ServiceKey
		delete(old, sequence[i])
		l.declareService(&decls[i])
	}
	now := time.Now()
	for _, key := range sequence {
		s := l.services.declared[key]
		l.updateServers(s, now)
		l.changes.add(s, inputChanged)
	}
	l.services.sequence = sequence
	hold := l.registry.isHolding()
	for key, s := range old {
		delete(l.services.declared, key)
		delete(l.ignored, key)
		for _, srv := range s.servers {
			l.stopRecovery(srv)
		}
		l.removeService(s, hold, l.config.since)
	}
}

// declareService gives a service its declaration. It may be a new one, or one that is being removed.
func (l *loop) declareService(decl *model.Service) {
	key := decl.Spec.ServiceKey
	s, restored := l.services.declared[key], []model.Added(nil)
	if s == nil {
		s, restored = l.takeBack(key)
		if s == nil {
			s = &service{policy: l.name}
			restored = l.restoreMarks(s, l.registry.peek(key))
		}
		l.services.declared[key] = s
		defer l.services.views.Store(key, s)
	}
	l.redeclare(s, decl, restored)
	l.restoreServers(s, l.config.since)
	s.assumeDrainingUp()
	l.changes.add(s, countersChanged)
}

// updateServers updates each server of a service after its checks were declared again.
func (l *loop) updateServers(s *service, now time.Time) {
	if s.isRead() {
		for _, srv := range s.servers {
			l.updateServer(srv, s, now)
		}
	}
}

// redeclare gives a service a new declaration, and keeps its state. Restored are servers from before
// a restart that no text declared.
func (l *loop) redeclare(s *service, decl *model.Service, restored []model.Added) {
	s.decl, s.deciding, s.decisionError = decl, false, ""
	s.reopenWaits()
	now := l.config.since
	l.sources.Declare(&s.listed, decl, s.servers, restored, now)
	all, rejected := s.listed.Resolve()
	l.noteIgnored(s, rejected)
	slowly := s.joinsSlowly(all)
	next, removed := s.servers.Match(all,
		func(srv *server.Server, d server.Declaration) { l.redeclareServer(s, srv, d, now) },
		func(d server.Declaration) *server.Server { return l.newServer(s, d, slowly, now) })
	s.setServers(next)
	for _, srv := range removed {
		srv.Remove()
		l.stopRecovery(srv)
		l.startServerRemoval(s, srv, now)
	}
}

// redeclareServer gives a server a new declaration, and keeps its state.
func (l *loop) redeclareServer(s *service, srv *server.Server, d server.Declaration, now time.Time) {
	l.stopRecovery(srv)
	srv.Redeclare(s.decl, d)
	srv.Assign(l.monitors, now)
	l.scheduleRecovery(srv, now)
}
