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
	_, obstacle := evidence.Respond{
		FailsInRegistry:   srv.FailsInRegistry(),
		MayNotBePrimary:   srv.WasStandby() || srv.isDistrusted,
		IsPortClosed:      srv.port == model.PortClosed,
		IsOnlyLateOrWrong: srv.failsOnlyBy(isTolerable),
		IsUnreached:       srv.isUnreached(),
	}.Judge()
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

const (
	// overloadTime is how long a sign of overload counts. An overloaded server passes some of its checks, and a full
	// listen queue drops several handshakes in a row, so the latest result alone says little.
	overloadTime = 20 * time.Second

	// copingTime is how long a server must stay up in spite of its timeouts to show that it copes with its load.
	copingTime = time.Minute
)

// An overload is what the recent timeouts of a server say about its load.
type overload struct {
	// timeouts is present while a check times out.
	timeouts sign

	// contact is present while the checks reach the server during or between timeouts. A full listen queue lets some
	// handshakes through, and a dead machine none.
	contact sign

	// decline is present while the server is not up, and at its first timeout.
	decline sign

	// copes is true if the decline is more than copingTime ago.
	copes bool

	// respondsWrongly is true if the latest result of a check is a wrong response.
	respondsWrongly bool

	// dropsHandshakes is documented at [Server.DropsHandshakes].
	dropsHandshakes bool
}

// A sign is a condition that still counts for some time after it has ended.
type sign struct {
	isPresent bool
	endedAt   time.Time
}

func (s *sign) set(isPresent bool, now time.Time) {
	if s.isPresent && !isPresent {
		s.endedAt = now
	}
	s.isPresent = isPresent
}

func (s sign) isWithin(limit time.Duration, now time.Time) bool {
	return s.isPresent || now.Sub(s.endedAt) < limit
}

// overload returns nil unless a check has timed out lately.
func (srv *Server) overload() *overload {
	if srv.history == nil {
		return nil
	}
	return srv.history.overload
}

// updateOverload follows the latest results, which in a cluster may be the verdicts of other directors. It also
// does so without fail_open, which an operator may add in the middle of a surge.
func (srv *Server) updateOverload(now time.Time) {
	if srv.overload().hasExpired(now) {
		srv.history.overload = nil
	}
	timesOut := srv.hasResult(isTimeout)
	if timesOut && srv.overload() == nil {
		srv.ensureHistory().overload = &overload{decline: sign{endedAt: now}}
	}
	o := srv.overload()
	if o == nil || !srv.allChecksHaveRun() {
		return
	}

	o.timeouts.set(timesOut, now)
	o.contact.set(!srv.hasResult(lacksContact), now)
	o.decline.set(srv.health != model.StateUp, now)
	o.respondsWrongly = srv.hasResult(isWrong)
	o.copes = !o.decline.isWithin(copingTime, now)
	if srv.hasResult(rulesOutOverload) {
		srv.history.overload = nil
	}
}

// resumedOverload returns the overload of a server that was busy before a restart.
func resumedOverload(now time.Time) *overload {
	recent := sign{endedAt: now}
	return &overload{timeouts: recent, contact: recent, decline: recent}
}

func (o *overload) hasExpired(now time.Time) bool {
	return o != nil && !o.timeouts.isWithin(overloadTime, now)
}

// explains reports whether a failure is a handshake that a full listen queue may have dropped.
func (o *overload) explains(r check.Result, now time.Time) bool {
	return o != nil && isLostHandshake(r) && o.contact.isWithin(overloadTime, now)
}

// IsBusy reports whether the server has timed out lately, and so has no room for the clients of another. If it is down,
// nothing else must be wrong with it at present. It is always false with [model.FailOpenNever].
func (srv *Server) IsBusy() bool {
	o := srv.overload()
	if o == nil || o.copes || srv.service.FailOpen == model.FailOpenNever {
		return false
	}
	// By default, only a web server stays beside others, because a late database must not become a second writer.
	mayShareClients := srv.HasHealthPage() || srv.service.FailOpen == model.FailOpenAll
	isOnlyBusy := srv.stillResponds && !o.respondsWrongly && mayShareClients
	return srv.health == model.StateUp || isOnlyBusy
}

// DropsHandshakes reports whether the server [Server.StillResponds] only on the assumption that its listen queue is full.
func (srv *Server) DropsHandshakes() bool {
	o := srv.overload()
	return o != nil && o.dropsHandshakes
}

// hasResult reports whether the latest result of any check that the director runs meets a condition.
func (srv *Server) hasResult(meets func(check.Result) bool) bool {
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool {
		return m.Answered() && meets(m.Result()) && !isPassive(m)
	})
}

// isPassive reports whether a check only waits for reports, so that its timeout says nothing about load.
func isPassive(m *monitor.Monitor) bool {
	_, waits := m.Passive()
	return waits
}

// Servers that fail together probably share a cause, such as a surge or a broken health page. One that fails while the
// others stay healthy has a fault of its own, which their later failure does not mend. This is also recorded without
// fail_open, because an operator may add that option in the middle of an outage.

// togetherTime is how far apart servers may fail from one cause, unless their checks need longer to notice it.
const togetherTime = time.Minute

// SetReplaced records after each decision whether healthy servers get the clients while this one gets none.
func (srv *Server) SetReplaced(isReplaced bool, now time.Time) {
	h := srv.history
	if h == nil || srv.HasOwnFault(now) {
		return
	}
	failsAlone := isReplaced && srv.checkedHealth().state == model.StateDown
	if !failsAlone {
		h.failsAloneSince = time.Time{}
	} else if h.failsAloneSince.IsZero() {
		h.failsAloneSince = now
	}
}

// HasOwnFault reports whether the server has long failed its checks while healthy ones had its clients. That stays
// true until it passes them, whatever becomes of the other servers.
func (srv *Server) HasOwnFault(now time.Time) bool {
	if !srv.failsAlone() {
		return false
	}
	return now.Sub(srv.history.failsAloneSince) >= srv.timeToFailTogether()
}

// timeToFailTogether returns how long after this server others may go down from the same cause. By default a failed server
// can only stay, so that is no longer than the checks need to notice a fault.
func (srv *Server) timeToFailTogether() time.Duration {
	var toFall, timeout time.Duration
	for i, m := range srv.checks {
		toFall = max(toFall, m.TimeToFall())
		timeout = max(timeout, srv.decl.Checks[i].Timeout)
	}
	switch srv.service.FailOpen {
	case model.FailOpenLate, model.FailOpenHealthPages:
		return toFall + timeout
	}
	return max(toFall, togetherTime)
}

func (srv *Server) failsAlone() bool {
	return srv.history != nil && !srv.history.failsAloneSince.IsZero()
}

// updateOwnFault ends the fault once the checks are up, even if a hold-down still keeps the server down.
func (srv *Server) updateOwnFault() {
	if srv.failsAlone() && srv.Answered() && srv.checkedHealth().state == model.StateUp {
		srv.history.failsAloneSince = time.Time{}
	}
}
