package server

import (
	"slices"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// ConfirmFailure implements [model.Handle.ConfirmFailure].
func (srv *Server) ConfirmFailure(due, now time.Time) bool {
	if srv.health != model.StateDown || srv.IsOnlyHeldDown() {
		return false
	}
	// A registry reports each change by itself, so a failure that only it sees is always current.
	if srv.checkedHealth().state != model.StateDown || srv.checksConfirmFailure(due, now) {
		return true
	}
	for _, m := range srv.checks {
		// A Combiner can object to the result of a check that is up.
		if m.State() == model.StateDown || srv.combined != nil {
			m.RunFor(due)
		}
	}
	return false
}

// checksConfirmFailure reports whether the server is down even without the checks that postpone an action.
func (srv *Server) checksConfirmFailure(due, now time.Time) bool {
	postpones := func(m *monitor.Monitor) bool { return m.Postpones(due, now) }
	if c := srv.combined; c != nil {
		// Frequent results can keep a Combiner running all the time, so only a call that is not yet repeated counts.
		isDeciding := c.isRunning && !c.needsRerun
		// Only the Combiner knows which checks matter, so one that recovers must not hide the failure of another.
		stillFails := func(m *monitor.Monitor) bool { return m.State() == model.StateDown && !postpones(m) }
		isCurrent := slices.ContainsFunc(srv.checks, stillFails) || !slices.ContainsFunc(srv.checks, postpones)
		return !isDeciding && isCurrent
	}
	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		if postpones(m) {
			return model.StateUnknown
		}
		return m.State()
	})
	return state == model.StateDown
}

// AwaitHealth has the checks run often enough to find the server healthy by the deadline of a roll.
func (srv *Server) AwaitHealth(deadline, now time.Time) {
	for _, m := range srv.checks {
		m.AwaitHealth(deadline, now)
	}
}
