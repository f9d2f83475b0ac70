package engine

import (
	"log/slog"
	"time"

	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/server"
)

// updateServer updates the state and the weight of a server after a change of its checks or its mark.
// It logs a new state, and reports whether anything changed.
func (l *loop) updateServer(srv *server.Server, s *service, now time.Time) bool {
	all := s.marks[srv.Addr()]
	change := srv.Update(all.InEffect(), now)
	srv.SetOtherMarks(all.Others())
	if change.Turned {
		l.scheduleRecovery(srv, now)
		l.recordTransition(srv, s, change.Old, now)
	}
	if change.ChangedRole {
		l.events.journal.AddAt(now, l.name, s.subject(srv), historyKind(srv), srv.Reason(), "")
		logDown(l.log, srv, transitionAttrs(srv, s, change.Old))
	}
	return change.Any
}

// followRegistry updates the servers of a service whose registry has a new result. Their own checks run now, to find the
// cause of a failure or to confirm a recovery.
func (l *loop) followRegistry(s *service, now time.Time) {
	for _, srv := range s.servers {
		if !s.isRead() || !srv.HasRegistryNews(now) {
			continue
		}
		l.updateServer(srv, s, now)
		l.changes.add(s, inputChanged)
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}
}

// historyKind returns the state of a server as the history has it. There, a standby is not down.
func historyKind(srv *server.Server) journal.Kind {
	if srv.State() == health.StateDown && srv.HasOtherRole() {
		return journal.Standby
	}
	return journal.Kind(srv.State().String())
}

// recordTransition logs a new state, and records its event. It does neither for a server that starts
// as down before its first check.
func (l *loop) recordTransition(srv *server.Server, s *service, old health.State, now time.Time) {
	state := srv.State()
	if old == health.StateUnknown && state == health.StateDown && !srv.Failed() {
		return
	}
	attrs := func(more ...any) []any { return append(transitionAttrs(srv, s, old), more...) }
	if old == health.StateUnknown && state == health.StateUp {
		l.events.journal.AddRoutine(now, l.name, s.subject(srv), journal.Up, srv.Reason())
	} else {
		l.events.journal.AddAt(now, l.name, s.subject(srv), historyKind(srv), srv.Reason(), srv.Mark().By)
	}
	switch state {
	case health.StateUp:
		s.history.Ups++
		if old != health.StateUnknown || srv.Answered() || l.mayLogAssumed() {
			l.log.Info("server up", attrs()...)
		}
		l.events.record(event{kind: model.EventUp, service: s, server: srv, old: old})
	case health.StateDown:
		s.history.Downs++
		logDown(l.log, srv, attrs())
		l.events.record(event{kind: model.EventDown, service: s, server: srv, old: old})
	case health.StateDraining:
		l.log.Info("server draining", attrs("deadline", s.deadlineText(srv))...)
	case health.StateMaintenance:
		l.log.Info("server in maintenance", attrs("deadline", s.deadlineText(srv))...)
	default:
		l.log.Info("server state is unknown", attrs()...)
	}
}

// transitionAttrs returns the attributes that each line about the state of a server has.
func transitionAttrs(srv *server.Server, s *service, old health.State) []any {
	attrs := []any{"service", s.decl.Name, "server", srv.Name(), "reason", srv.Reason()}
	if old == health.StateDraining || old == health.StateMaintenance { // otherwise a resumed server looks like a repaired one
		attrs = append(attrs, "was", old)
	}
	return attrs
}

// logDown logs that a server is down. A healthy standby is no warning, but has the same message, which scripts match.
func logDown(log *slog.Logger, srv *server.Server, attrs []any) {
	attrs = append(attrs, "cause", srv.Result().Cause)
	if srv.HasOtherRole() {
		log.Info("server down", append(attrs, "standby", true)...)
		return
	}
	log.Warn("server down", attrs...)
}

// mayLogAssumed counts a server that is up before its first check, and reports whether it gets a line. At a
// restart that is every server, and journald would drop what follows ten thousand lines.
func (l *loop) mayLogAssumed() bool {
	l.assumed++
	return l.assumed <= plan.MaxLogged
}

// logOmitted sums up what a cycle has not logged.
func (l *loop) logOmitted() {
	if l.assumed > plan.MaxLogged {
		l.log.Info("servers count as up before their first check", "servers", l.assumed, "omitted", l.assumed-plan.MaxLogged)
	}
	l.assumed = 0
	l.steps.Flush()
}

// updateSharers updates the servers of other services that share a check with a server of s.
func (l *loop) updateSharers(srv *server.Server, s *service, now time.Time) {
	for _, m := range srv.Checks() {
		for _, other := range m.Servers() {
			u := other.(*server.Server)
			if of := l.serviceOf(u); of != s && of.isRead() && l.updateServer(u, of, now) {
				l.changes.add(of, inputChanged)
			}
		}
	}
}

// scheduleRecovery schedules the next update of a server: when its hold-down ends or its slow
// start takes the next step.
func (l *loop) scheduleRecovery(srv *server.Server, now time.Time) {
	timer := srv.RecoveryTimer()
	if timer == nil {
		return
	}
	if timer.Run == nil {
		timer.Run = func(now time.Time) {
			if s := l.serviceOf(srv); l.updateServer(srv, s, now) {
				l.changes.add(s, inputChanged)
			}
			l.scheduleRecovery(srv, now)
		}
	}
	l.queue.Schedule(timer, srv.NextRecovery(now))
}

// stopRecovery ends what scheduleRecovery began.
func (l *loop) stopRecovery(srv *server.Server) {
	if timer := srv.RecoveryTimer(); timer != nil {
		l.queue.Remove(timer)
	}
}

// revertFailures reverts the effects of failures since the last reply, on all servers.
func (l *loop) revertFailures(lastReply, now time.Time) {
	for _, s := range l.services.declared {
		for _, srv := range s.servers {
			found, recovers := srv.RevertFailures(lastReply)
			if !found {
				continue
			}
			if recovers {
				l.scheduleRecovery(srv, now)
			}
			l.changes.add(s, progressChanged)
			if l.updateServer(srv, s, now) {
				l.changes.add(s, inputChanged)
			}
		}
	}
}

// newServer returns a new server with its monitors. Its health is unknown, unless it was removed and has
// not left the rotation yet. For slowly, see [service.joinsSlowly].
func (l *loop) newServer(s *service, d server.Declaration, slowly bool, now time.Time) *server.Server {
	srv := server.New(s.decl, d)
	if slowly && !plan.HasWeight(s.actual, srv.Addr()) {
		srv.JoinSlowly()
	}
	if isFirstStart := l.config.generation == 1 && !s.isSettled(); !isFirstStart {
		srv.BeginStartup(now)
	}
	if s.isSettled() {
		srv.AwaitRegistry(now)
	}
	l.endAbsence(s, srv.Addr(), srv.Name(), now)
	if s.phase != phaseUnread {
		srv.SetReady()
	}
	srv.Assign(l.monitors, now)
	if was := s.removedEarly[srv.Addr()]; was != nil && was.Health() == health.StateUp {
		srv.Assume(health.StateUp, "in rotation when it was declared again")
	}
	return srv
}

// joinsSlowly reports whether the new ones among the next servers of a service get a slow start. They do if
// another server stays to take the load meanwhile, so neither in a first list nor if all are replaced.
func (s *service) joinsSlowly(next []server.Declaration) bool {
	return s.isSettled() && s.servers.KeepsOneUp(next)
}
