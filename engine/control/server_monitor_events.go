package control

import (
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/stall"
)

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
	mayEndWait := e.First || mayEndReplacement || s.awaitsResumedServers()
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

// stopMonitors stops the checks and timers of a server. A check that it shares keeps running for the other servers.
func (l *loop) stopMonitors(srv *server.Server) {
	l.monitors.Release(srv, srv.Checks())
	l.stopRecovery(srv)
}

// checkStall detects whether the process has been suspended or starved of CPU time. The loop calls it before it handles
// anything, so that timeouts during a stall do not count as failures.
func (l *loop) checkStall() {
	now := time.Now()
	latest := l.stalls.Detect(now)
	if latest.Number != l.lastStall {
		l.lastStall = latest.Number
		l.handleStall(latest, now)
	}
}

// handleStall tells everything that depends on time that the process has stalled, or that the wall clock was set.
func (l *loop) handleStall(s stall.Stall, now time.Time) {
	l.monitors.Stalled(s, now)
	l.windows.Update(now)
	if s.ClockShift != 0 {
		l.jobs.ClockSet(now)
	}
}
