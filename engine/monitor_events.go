package engine

import (
	"time"

	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/server"
	"luavs/engine/stall"
)

// Checked updates a server after a new result of one of its checks.
func (l *loop) Checked(e monitor.Checked) {
	if l.tracks.Has(e.Server) {
		l.tracks.Checked(e)
		return
	}
	srv := e.Server.(*server.Server)
	s := l.serviceOf(srv)
	if e.Counted {
		l.changes.add(s, progressChanged|countersChanged) // a remedy looks at checks that are about to fail
	}
	if l.updateServer(srv, s, e.At) || e.First || e.Counted && len(s.standIns) > 0 {
		l.changes.add(s, inputChanged)
	}
	l.requestVerdict(srv, s)
	if s.decl.Observe != nil {
		l.observing.Checked(srv, e.At)
	}
}

// IsolationChanged records the event, and reverts the effects of failures since the last reply.
func (l *loop) IsolationChanged(e monitor.IsolationChange) {
	kind := model.EventConnected
	if e.Isolated {
		kind = model.EventIsolated
	}
	l.events.record(event{kind: kind})
	l.revertFailures(e.LastReply, e.At)
	for s := range l.observing.held {
		l.changes.add(s, rotationChanged)
	}
}

// stopMonitors stops the checks and timers of a server. A check that it shares goes on for the
// others.
func (l *loop) stopMonitors(srv *server.Server) {
	l.monitors.Release(srv, srv.Checks())
	l.stopRecovery(srv)
}

// checkStall finds out whether the process stalled. The loop calls it before it handles anything, so
// that timeouts during a stall do not count.
func (l *loop) checkStall() {
	now := time.Now()
	if s := l.stalls.Detect(now); s.Number != l.lastStall {
		l.lastStall = s.Number
		l.handleStall(s, now)
	}
}

func (l *loop) handleStall(s stall.Stall, now time.Time) {
	l.monitors.Stalled(s, now)
	l.windows.Update(now)
	if s.ClockShift != 0 {
		l.jobs.ClockSet(now)
	}
}
