package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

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
