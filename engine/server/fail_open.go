package server

import (
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/monitor"
)

// A server whose checks fail with a late or wrong response may still serve clients. This file tells such a server from
// one that is dead or explicitly out, for virtual servers with fail_open.

// updateResponse works out [Server.StillResponds] and [Server.IsOnlyLate].
func (srv *Server) updateResponse() {
	if !srv.service.FailOpen {
		srv.stillResponds = false
		return
	}
	srv.updateWrongResult()
	isRuledOut := srv.FailsInRegistry() || srv.WasStandby() || srv.isDistrusted
	srv.stillResponds = srv.health == health.StateDown && !isRuledOut && srv.failsOnlyByResponse()
}

func (srv *Server) updateWrongResult() {
	if srv.health == health.StateUp && !srv.IsFalling() {
		srv.hasWrongResult = false
		return
	}
	for _, m := range srv.checks {
		result := m.Result()
		if m.Answered() && result.Outcome == checks.Fail && !result.IsLate() {
			srv.hasWrongResult = true
		}
	}
}

// failsOnlyByResponse reports whether the server's checks would be up if they accepted late and wrong responses. That
// includes a server that passes them again, and only waits for rise or for the end of its hold-down.
func (srv *Server) failsOnlyByResponse() bool {
	if c := srv.combined; c != nil {
		return c.state == health.StateUp || c.resultToSave().IsLateOrWrong()
	}
	state, _ := srv.evaluate(func(m *monitor.Monitor) health.State {
		if srv.respondsTo(m) {
			return health.StateUp
		}
		return m.State()
	})
	return len(srv.checks) > 0 && state == health.StateUp
}

func (srv *Server) respondsTo(m *monitor.Monitor) bool {
	// After a restart or an edit of the check, nothing changes until there is a result.
	if !m.Answered() && srv.stillResponds {
		return true
	}
	outcome := m.Result().Outcome
	return outcome == checks.Pass || outcome == checks.Degraded || m.Explanation().IsLateOrWrong()
}

// StillResponds reports whether the server is down, but accepts connections and has no explicit verdict against it. It
// is always false without [model.Service.FailOpen].
func (srv *Server) StillResponds() bool { return srv.stillResponds }

// IsOnlyLate reports whether the server [Server.StillResponds], and has done nothing but time out since it was healthy.
// Any other failure may be its way to say that it has lost its role.
func (srv *Server) IsOnlyLate() bool { return srv.stillResponds && !srv.hasWrongResult }

// The time to finish is short, because clients with kept connections or persistence stay on the server meanwhile. For
// a late server it grows with the timeout of the checks, since its requests take at least that long.
const (
	minTimeToFinish  = 5 * time.Second
	maxTimeToFinish  = 30 * time.Second
	timeoutsToFinish = 2
)

// TimeToFinish returns how long a server that [Server.StillResponds] keeps its connections when it leaves the rotation.
func (srv *Server) TimeToFinish() time.Duration {
	if !srv.IsOnlyLate() {
		return minTimeToFinish
	}
	longest := minTimeToFinish
	for _, c := range srv.decl.Checks {
		if c.ReportTimeout() == 0 {
			longest = max(longest, timeoutsToFinish*c.Timeout)
		}
	}
	return min(longest, maxTimeToFinish)
}
