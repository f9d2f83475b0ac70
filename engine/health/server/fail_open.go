package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// A server whose checks fail with a late or wrong response may still serve clients. This file tells such a server from
// one that is dead or explicitly out, within the virtual server's [model.FailOpenScope].

// A response has what the rule of fail_open knows of a server. A change of it calls for a new decision.
type response struct {
	stillResponds, isOnlyLate, isBusy, dropsHandshakes, failsAlone, isRecovering bool
	isOnlyHeldDown, reportsError                                                 bool
	port                                                                         model.PortState
}

func (srv *Server) response() response {
	if srv.service.FailOpen == model.FailOpenNever {
		return response{}
	}
	isCovered := srv.stillResponds || srv.service.FailOpen == model.FailOpenAll
	return response{
		stillResponds:   srv.stillResponds,
		isOnlyLate:      srv.IsOnlyLate(),
		isBusy:          srv.IsBusy(),
		dropsHandshakes: srv.DropsHandshakes(),
		failsAlone:      srv.failsAlone() && isCovered,
		isRecovering:    srv.IsRecovering(),
		isOnlyHeldDown:  srv.IsOnlyHeldDown(),
		reportsError:    srv.ReportsError(),
		port:            srv.port,
	}
}

// updateResponse works out [Server.StillResponds], [Server.IsOnlyLate] and [Server.DropsHandshakes].
func (srv *Server) updateResponse(before model.State, now time.Time) {
	if srv.service.FailOpen == model.FailOpenNever {
		srv.stillResponds = false
		return
	}
	srv.updateWrongResult()
	srv.stillResponds = srv.Health() == model.StateDown && srv.isInScope(before) && srv.obstacleToFailOpen(now) == reason.None
	if srv.stillResponds {
		srv.ensureHistory().passesAgain = srv.passes(hasPassed)
	}
	if o := srv.overload(); o != nil {
		o.dropsHandshakes = srv.stillResponds && !srv.failsOnlyBy(check.Result.IsLateOrWrong)
	}
}

// isInScope reports whether the past of a server that is down allows it to get clients. By default it can only stay: one
// that has been out, or has failed while it was drained or in maintenance, must first pass its checks.
func (srv *Server) isInScope(before model.State) bool {
	if srv.service.FailOpen == model.FailOpenAll || srv.IsOnlyHeldDown() {
		return true
	}
	if srv.service.FailOpen == model.FailOpenHealthPages && srv.HasHealthPage() && srv.passes(hasPassed) {
		// Its clients would otherwise be refused while it waits for rise.
		return true
	}
	wasUsable := before == model.StateUp || srv.stillResponds
	return wasUsable && !srv.IsTakenOut()
}

// HasHealthPage reports whether the server has an HTTP check on the clients' port, and so is a web server.
func (srv *Server) HasHealthPage() bool {
	return slices.ContainsFunc(srv.decl.Checks, func(c model.Check) bool { return c.IsHealthPage })
}

// mayDoubt reports whether the scope of fail_open covers a failure of the server's check with the given index.
func (srv *Server) mayDoubt(index int, r check.Result) bool {
	scope, c := srv.service.FailOpen, &srv.decl.Checks[index]
	switch {
	case scope == model.FailOpenAll:
		return true
	case scope == model.FailOpenNever, !c.IsHealthPage && !c.IsLogin:
		return false
	case r.ServerError:
		return scope == model.FailOpenHealthPages
	}
	return isTimeout(r)
}

// obstacleToFailOpen says what rules out that a server that is down keeps clients, whatever the other servers do.
func (srv *Server) obstacleToFailOpen(now time.Time) reason.Reason {
	isTolerable := func(r check.Result) bool { return r.IsLateOrWrong() || srv.overload().explains(r, now) }
	_, obstacle := evidence.Judge(evidence.Respond, evidence.Server{
		FailsInRegistry:   srv.FailsInRegistry(),
		MayNotBePrimary:   srv.WasStandby() || srv.isDistrusted,
		IsPortClosed:      srv.port == model.PortClosed,
		IsOnlyLateOrWrong: srv.failsOnlyBy(isTolerable),
		IsUnreached:       srv.isUnreached(),
	})
	return obstacle
}

// isUnreached reports whether a check that is down has had no response that could have been a verdict.
func (srv *Server) isUnreached() bool {
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool {
		return m.State() == model.StateDown && hasNotReached(m.Explanation())
	})
}

// restoreResponse continues after a restart that has kept the server's saved health.
func (srv *Server) restoreResponse(saved *model.SavedServer, inRotation bool) {
	srv.stillResponds = srv.service.FailOpen != model.FailOpenNever && srv.health == model.StateDown && inRotation
	srv.port = saved.Port
	if saved.Busy {
		srv.ensureHistory().overload = resumedOverload(time.Now())
	}
}

func (srv *Server) updateWrongResult() {
	if srv.health == model.StateUp && !srv.IsFalling() {
		srv.hasWrongResult = false
		return
	}
	for _, m := range srv.checks {
		result := m.Result()
		if m.Answered() && result.Outcome == check.Fail && !result.IsLate() {
			srv.hasWrongResult = true
		}
	}
}

// failsOnlyBy reports whether the server's checks would be up if they accepted some failures. That includes a server
// that passes them again, and only waits for rise or for the end of its hold-down.
func (srv *Server) failsOnlyBy(isTolerable func(check.Result) bool) bool {
	if c := srv.combined; c != nil {
		// By default, the function of check.combine has the last word.
		if c.state == model.StateUp {
			return true
		}
		return srv.service.FailOpen == model.FailOpenAll && isTolerable(c.resultToSave())
	}
	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		// After a restart or an edit of the check, nothing changes until there is a result.
		awaitsResult := !m.Answered() && srv.stillResponds
		failure := m.Explanation()
		isTolerated := isTolerable(failure) && !isPassive(m) && srv.mayDoubt(slices.Index(srv.checks, m), failure)
		if awaitsResult || hasPassed(m) || isTolerated {
			return model.StateUp
		}
		return m.State()
	})
	return len(srv.checks) > 0 && state == model.StateUp
}

func hasPassed(m *monitor.Monitor) bool {
	outcome := m.Result().Outcome
	return outcome == check.Pass || outcome == check.Degraded
}

// Passes reports whether the server has checks, and their latest results would make it up. Unlike the health, that does
// not depend on rise, fall or a hold-down, so directors can compare it. For the same reason, a failure counts only once
// the other directors have had the time to see it.
func (srv *Server) Passes() bool {
	return srv.passes(func(m *monitor.Monitor) bool { return hasPassed(m) || m.FailsAheadOfPeers(time.Now()) })
}

// steadyRuns is how many runs without a failure show that a check does not pass only by luck.
const steadyRuns = 10

// PassesSteadily is like [Server.Passes], but does not count a check that has failed one of its last ten runs.
func (srv *Server) PassesSteadily() bool {
	return srv.passes(func(m *monitor.Monitor) bool { return hasPassed(m) && !m.Recent().HasFailure(steadyRuns) })
}

func (srv *Server) passes(isPassing func(*monitor.Monitor) bool) bool {
	if c := srv.combined; c != nil {
		return c.state == model.StateUp
	}
	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		if isPassing(m) {
			return model.StateUp
		}
		return model.StateDown
	})
	return len(srv.checks) > 0 && state == model.StateUp
}

// StillResponds reports whether the server is down, but accepts connections and has no explicit verdict against it. It
// is false for a failure that [model.Service.FailOpen] does not cover.
func (srv *Server) StillResponds() bool { return srv.stillResponds }

// IsOnlyLate reports whether the server [Server.StillResponds], and has done nothing but time out since it was healthy.
// Any other failure may be its way to say that it has lost its role.
func (srv *Server) IsOnlyLate() bool { return srv.stillResponds && !srv.hasWrongResult }

// ReportsError reports whether the server [Server.StillResponds], and its latest failure is a [check.Result.ServerError].
func (srv *Server) ReportsError() bool {
	return srv.stillResponds && slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool { return m.Explanation().ServerError })
}

// IsRecovering reports whether the server [Server.StillResponds], and only waits for rise or the end of its hold-down.
func (srv *Server) IsRecovering() bool {
	return srv.stillResponds && srv.history != nil && srv.history.passesAgain
}

// The time to finish is short, because clients with kept connections or persistence stay on the server meanwhile. For
// a late server it grows with the timeout of the checks, since its requests take at least that long.
const (
	minTimeToFinish  = 5 * time.Second
	maxTimeToFinish  = 30 * time.Second
	timeoutsToFinish = 2
)

// TimeToFinish returns how long a server that [Server.StillResponds] keeps its connections when it leaves the rotation.
func (srv *Server) TimeToFinish() time.Duration {
	if srv.IsRecovering() {
		// It probably serves its clients well, and is back in rotation by then.
		return maxTimeToFinish
	}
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
