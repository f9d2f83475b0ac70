package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// A drain or a maintenance overrides the health of a server. When the last one ends, the server stays out until its
// checks have passed again.

// currentAdminStates holds the admin states of a server. An admin state is a drain or a maintenance, and each
// [model.Owner] can have one.
type currentAdminStates struct {
	// inEffect is the admin state that determines the server's state.
	inEffect model.AdminState

	others []model.AdminState
}

// IsTakenOut reports whether the server is drained or in maintenance.
func (srv *Server) IsTakenOut() bool { return srv.marks != nil }

// AdminState returns the admin state that is in effect, or the zero AdminState.
func (srv *Server) AdminState() model.AdminState {
	if srv.marks == nil {
		return model.AdminState{}
	}
	return srv.marks.inEffect
}

// OtherAdminStates returns the admin states that are not in effect.
func (srv *Server) OtherAdminStates() []model.AdminState {
	if srv.marks == nil {
		return nil
	}
	return srv.marks.others
}

// AdminStateOf returns the admin state of owner, whether or not it is the one in effect. It returns the zero AdminState if
// there is none.
func (srv *Server) AdminStateOf(owner model.Owner) model.AdminState {
	if srv.marks == nil {
		return model.AdminState{}
	}
	all := append(model.AdminStateSet{srv.marks.inEffect}, srv.marks.others...)
	return all.Of(owner)
}

// SetAdminState replaces all admin states of the server with m, including those of other owners, or removes them if m
// is the zero AdminState. The engine keeps the complete set, and passes the others to [Server.SetOtherAdminStates]
// afterwards. The server's state follows at the next [Server.Update].
func (srv *Server) SetAdminState(m model.AdminState) {
	srv.marks = nil
	if m.Kind != "" {
		srv.marks = &currentAdminStates{inEffect: m}
	}
	srv.DropView()
}

// SetOtherAdminStates records the admin states that are not in effect, so that views and the saved state include them.
// Call it directly after [Server.Update] or [Server.SetAdminState]. Both discard those admin states, and both drop the
// cached view, so SetOtherAdminStates need not.
func (srv *Server) SetOtherAdminStates(others []model.AdminState) {
	if srv.marks != nil {
		srv.marks.others = others
	}
}

// IsResuming reports whether the server's drain or maintenance has ended, and its checks are up only because of runs
// from before that. The server may have been restarted since those runs, so it stays out of rotation until the checks
// have passed again. A server whose checks are down is not resuming, because it has to pass them anyway.
//
// [Server.State] reports a resuming server as unknown.
func (srv *Server) IsResuming() bool { return srv.resumedAt != nil }

// AwaitsResultSince reports whether the server was resumed or added, and may be about to come up. One failure since t
// ends that, as at a start. A server that was already silent is not worth another timeout.
func (srv *Server) AwaitsResultSince(t time.Time) bool {
	lacksResult := srv.IsResuming() || srv.IsUnconfirmed()
	if !lacksResult || srv.IsTakenOut() {
		return false
	}
	hasJustFailed := func(m *monitor.Monitor) bool { return m.IsFalling() && !m.At().Before(t) }
	return !slices.ContainsFunc(srv.checks, hasJustFailed) && !slices.ContainsFunc(srv.checks, hadNoResponse)
}

// hadNoResponse reports whether the last run of a check failed because the server was silent.
func hadNoResponse(m *monitor.Monitor) bool {
	last := m.Result()
	isSilence := last.Cause == check.Timeout || last.Cause == check.Unreachable
	return last.Outcome == check.Fail && isSilence
}

// updateResuming updates [Server.IsResuming] just before next replaces the admin state in effect.
func (srv *Server) updateResuming(next model.AdminState, now time.Time) {
	if next.Kind != "" {
		srv.resumedAt = nil
		return
	}
	if srv.IsTakenOut() {
		srv.resumedAt = new(now)
	}
	if !srv.IsResuming() {
		return
	}

	// The purpose of the wait is to distrust an old pass. If the server is not up, there is no such pass.
	if srv.health != model.StateUp || srv.IsForced() || srv.isUpSince(*srv.resumedAt) {
		srv.resumedAt = nil
	}
}

// isUpSince reports whether the server would still be up if only the runs that began at or after t counted. Call it
// only while the server's checks say that it is up.
func (srv *Server) isUpSince(t time.Time) bool {
	if len(srv.checks) == 0 {
		return true
	}
	if srv.combined != nil {
		return srv.combined.isCurrentSince(t, srv.checks)
	}

	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		if hasStalePass(m, t) {
			return model.StateUnknown
		}
		return m.State()
	})
	return state == model.StateUp
}

// isCurrentSince reports whether the Combiner has seen the latest result of every check, and every check that is up
// has passed since t. Checks that are down need not have run again, because a Combiner may find the server up without
// them.
func (c *combinerState) isCurrentSince(t time.Time, monitors []*monitor.Monitor) bool {
	if c.isRunning {
		return false
	}
	for _, m := range monitors {
		// A call begins after the result that prompts it, so a result with the very same time has been seen.
		hasUnseenResult := m.At().After(c.calledAt)
		if hasUnseenResult || hasStalePass(m, t) {
			return false
		}
	}
	return true
}

// hasStalePass reports whether a check is up, but no run since t has confirmed that.
func hasStalePass(m *monitor.Monitor, t time.Time) bool {
	return m.State() == model.StateUp && !m.AgreesSince(t)
}

// checksAgreeSince reports whether every check has confirmed its state with a run that began at or after t.
func (srv *Server) checksAgreeSince(t time.Time) bool {
	for _, m := range srv.checks {
		if !m.AgreesSince(t) {
			return false
		}
	}
	return true
}
