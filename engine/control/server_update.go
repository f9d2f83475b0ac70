package control

import (
	"context"
	"log/slog"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/ipvs/plan"
)

// Whatever can change the state of a server, such as the result of a check, ends in updateServer. That logs a new state
// and records its event, and the caller requests a decision.

// Checked updates a server, or a check that VRRP tracks, after a new result. The loop's monitors call it.
func (l *loop) Checked(e monitor.Checked) {
	if l.tracks.Has(e.Server) {
		l.tracks.Checked(e)
		return
	}
	srv := e.Server.(*server.Server)
	s := l.services.serviceOf(srv)
	if e.Counted {
		// The result has moved the check towards another state. Remedies read that progress from the view.
		l.changes.add(s, progressChanged|countersChanged)
	}
	changed := l.updateServer(srv, s, e.At)
	// Old servers may be staying in rotation for this one. Whether they still have to depends on its progress, even if
	// its state has not changed.
	mayEndReplacement := e.Counted && len(s.roster.StandIns()) > 0
	// Likewise, a failure ends the wait for a resumed server before it changes the state.
	mayEndWait := e.First || mayEndReplacement || s.awaitsFreshResults()
	if changed || mayEndWait {
		l.changes.add(s, inputChanged)
	}
	if s.mustAbandon(srv) {
		l.changes.add(s, listingChanged)
	}
	l.runCombiner(srv, s)
	if s.decl.Observe != nil {
		l.observing.Checked(srv, e.At)
	}
}

// updateServer recomputes the state and the weight of a server after a change of its checks or admin states. It records a new
// state in the log and the event history, and reports whether anything has changed.
func (l *loop) updateServer(srv *server.Server, s *service, now time.Time) bool {
	s.reviewForce(srv)
	forcedBefore := forcedHealthOf(srv)
	wasPresumedStandby := srv.HasOtherRole() && !srv.WasStandby()
	all := s.adminStatesInForce(srv.Addr())
	change := srv.Update(all.InEffect(), now)
	srv.SetOtherAdminStates(all.Others())
	if change.Turned {
		l.scheduleRecovery(srv, now)
		l.recordTransition(srv, s, change.Old, now)
	} else {
		s.recordForcedHealth(srv, forcedBefore, now)
	}
	if srv.Removed() {
		return change.Any
	}
	confirmsStandby := wasPresumedStandby && srv.WasStandby() && !change.Turned && historyKind(srv) == history.Standby
	if change.ChangedRole || confirmsStandby {
		l.events.events.AddAt(now, l.name, s.subject(srv), historyKind(srv), srv.Reason(), "")
	}
	if change.ChangedRole {
		logDown(l.log, srv, transitionAttrs(srv, s, change.Old))
	}
	l.events.recordReweighting(s, srv, change.Reweighting, now)
	return change.Any
}

// updateAndRequestDecision calls updateServer, and requests a decision if the server has changed.
func (l *loop) updateAndRequestDecision(srv *server.Server, s *service, now time.Time) {
	changed := l.updateServer(srv, s, now)
	if changed {
		l.changes.add(s, inputChanged)
	}
}

// recordTransition logs a new state, and records its event. It does neither for a server that starts
// as down before its first check.
func (l *loop) recordTransition(srv *server.Server, s *service, old model.State, now time.Time) {
	state := srv.State()
	startsAsDown := old == model.StateUnknown && state == model.StateDown && !srv.Failed()
	if startsAsDown {
		return
	}
	// A removed server is expected to stop, so that is neither an event nor an outage in its history.
	if srv.Removed() && !srv.IsTakenOut() {
		l.log.Info("removed server changed state", append(transitionAttrs(srv, s, old), "state", state)...)
		return
	}

	switch {
	case srv.IsUpByForce():
		// The force has an entry of its own. The outage continues, so the end of the force does not count as flapping.
	case old == model.StateUnknown && state == model.StateUp:
		l.events.events.AddRoutine(now, l.name, s.subject(srv), history.Up, srv.Reason())
	default:
		l.events.events.AddAt(now, l.name, s.subject(srv), historyKind(srv), l.historyReason(srv, old), srv.AdminState().By)
	}

	attrs := func(more ...any) []any { return append(transitionAttrs(srv, s, old), more...) }
	switch state {
	case model.StateUp:
		s.history.Ups++
		isAssumed := old == model.StateUnknown && !srv.Answered()
		if isAssumed {
			l.assumedUp++
		}
		// After a restart, all servers in rotation are assumed to be up at once. A line for each could exceed the rate
		// limit of journald, which would then drop the lines that follow.
		if !isAssumed || l.assumedUp <= plan.MaxLogged {
			l.log.Info("server up", attrs()...)
		}
		l.events.record(event{kind: model.EventUp, service: s, server: srv, old: old})
	case model.StateDown:
		s.history.Downs++
		logDown(l.log, srv, attrs())
		l.events.record(event{kind: model.EventDown, service: s, server: srv, old: old})
	case model.StateDraining:
		l.log.Info("server draining", attrs("deadline", s.deadlineText(srv))...)
	case model.StateMaintenance:
		l.log.Info("server in maintenance", attrs("deadline", s.deadlineText(srv))...)
	default:
		l.log.Info("server state is unknown", attrs()...)
	}
}

// historyKind returns the state of a server for the event history, which distinguishes a standby and a replaced primary
// from a server that is down.
func historyKind(srv *server.Server) history.Kind {
	isDown := srv.State() == model.StateDown
	switch {
	case isDown && srv.IsReplaced():
		return history.Replaced
	case isDown && srv.HasOtherRole():
		return history.Standby
	}
	return history.Kind(srv.State().String())
}

// historyReason returns the reason for a server's new state as the history has it. A drain or maintenance that is
// restored after a restart says so, because its entry would otherwise read like a second command.
func (l *loop) historyReason(srv *server.Server, old model.State) string {
	since := srv.AdminState().Since
	isRestored := old == model.StateUnknown && !since.IsZero() && since.Before(l.config.since)
	if isRestored {
		return srv.Reason() + " (restored when LuaVS restarted or reloaded)"
	}
	return srv.Reason()
}

// transitionAttrs returns the attributes that all log lines about the state of a server have.
func transitionAttrs(srv *server.Server, s *service, old model.State) []any {
	attrs := []any{"service", s.decl.Name, "server", srv.Name(), "reason", srv.Reason()}
	// Without the former state, a resumed server would look like one that has recovered from a failure.
	if old.IsTakenOut() {
		attrs = append(attrs, "was", old)
	}
	return attrs
}

// logDown logs that a server is down. For a healthy standby that is not a warning, but the message is the same, because
// scripts match it.
func logDown(log *slog.Logger, srv *server.Server, attrs []any) {
	attrs = append(attrs, "cause", srv.Result().Cause)
	if srv.HasOtherRole() {
		log.Info("server down", append(attrs, "standby", true)...)
		return
	}
	log.Warn("server down", attrs...)
}

// logOmitted summarises the log lines that the cycle has left out because there were too many.
func (l *loop) logOmitted() {
	if l.assumedUp > plan.MaxLogged {
		l.log.Info("servers count as up before their first check",
			"servers", l.assumedUp, "omitted", l.assumedUp-plan.MaxLogged)
	}
	l.assumedUp = 0
	l.writer.steps.Flush()
}

// applyRegistryHealth updates the servers for which service discovery reports a new health. Their own checks run
// immediately, to find the cause of a failure or to confirm a recovery.
func (l *loop) applyRegistryHealth(s *service, now time.Time) {
	for _, srv := range s.roster.Listed() {
		if !s.isManaged() || !srv.HasRegistryNews(now) {
			continue
		}
		l.updateServer(srv, s, now)
		l.changes.add(s, inputChanged)
		for _, m := range srv.Checks() {
			m.RunNow()
		}
	}
}

// runCombiner calls the function with which a policy combines the results of a server's checks into one state; see
// [model.Combiner]. It does nothing if there is no such function, or if a check has no result yet. The function runs in
// the background, and runs again if further results have arrived by the time it returns.
func (l *loop) runCombiner(srv *server.Server, s *service) {
	started := srv.StartCombiner()
	if !started {
		return
	}
	view := srv.View(s.entry.Actual)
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

// sharedChecks lists the shared checks to which a new or restored server may have given a state, each once.
type sharedChecks struct {
	inOrder []*monitor.Monitor
	has     map[*monitor.Monitor]bool
}

// add adds the checks that a server shares with others.
func (c *sharedChecks) add(srv *server.Server) {
	if c.has == nil {
		c.has = map[*monitor.Monitor]bool{}
	}
	for _, m := range srv.Checks() {
		if len(m.Servers()) > 1 && !c.has[m] {
			c.has[m] = true
			c.inOrder = append(c.inOrder, m)
		}
	}
}

// updateSharers updates the servers of those checks. It does so for a whole step of the cycle, because a thousand
// services may have got the same server.
func (l *loop) updateSharers() {
	for _, m := range l.sharedChecks.inOrder {
		if m.IsStopped() {
			continue // A reload has come between.
		}
		now := time.Now()
		for _, user := range m.Servers() {
			sharer := user.(*server.Server)
			if s := l.services.serviceOf(sharer); s != nil && s.isManaged() {
				l.updateAndRequestDecision(sharer, s, now)
			}
		}
	}
	l.sharedChecks = sharedChecks{}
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
			l.updateAndRequestDecision(srv, l.services.serviceOf(srv), now)
			l.scheduleRecovery(srv, now)
		}
	}
	l.queue.Schedule(timer, srv.NextRecovery(now))
}

// stopRecovery cancels the timer of scheduleRecovery.
func (l *loop) stopRecovery(srv *server.Server) {
	if timer := srv.RecoveryTimer(); timer != nil {
		l.queue.Remove(timer)
	}
}

// IsolationChanged is called when no server at all responds any more, or one responds again. If all servers are silent,
// the director has probably lost its own network, so the check failures since the last reply are reverted.
func (l *loop) IsolationChanged(e monitor.IsolationChange) {
	kind := model.EventConnected
	if e.Isolated {
		kind = model.EventIsolated
	}
	l.events.record(event{kind: kind})
	l.revertFailures(e.LastReply, e.At)
	// No server is suspended during isolation, so the present suspensions have to be chosen again.
	for s := range l.observing.withSuspects {
		l.changes.add(s, rotationChanged)
	}
}

// revertFailures undoes the check failures of all servers since lastReply, when the director last heard from any
// server. Those failures were caused by its own isolation.
func (l *loop) revertFailures(lastReply, now time.Time) {
	for _, s := range l.services.declared {
		for _, srv := range s.roster.All() {
			found, recovers := srv.RevertFailures(lastReply)
			if !found {
				continue
			}
			if recovers {
				l.scheduleRecovery(srv, now)
			}
			l.changes.add(s, progressChanged)
			l.updateAndRequestDecision(srv, s, now)
		}
	}
}
