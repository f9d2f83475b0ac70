package server

import (
	"slices"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// IsDead reports whether the server is down, and the latest results of its checks show that it cannot take clients. A
// wrong response or a verdict does not show that, because it is how a server announces its shutdown.
func (srv *Server) IsDead() bool {
	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		// A result from before a restart does not say whether the server had accepted the connection.
		hasEvidence := m.Answered() && !m.ResultIgnored()
		if hasEvidence && srv.showsDeath(m.Result()) {
			return m.State()
		}
		return model.StateUp
	})
	return srv.health == model.StateDown && state == model.StateDown
}

// IsGone reports whether the server is dead, and its address refuses connections or has no route. A timeout does not
// count, because the full listen queue of an overloaded server causes one too.
func (srv *Server) IsGone() bool {
	return srv.isDeadBy(func(_ model.Check, r check.Result) bool {
		return r.Cause == check.Refused || r.Cause == check.Unreachable
	})
}

// HasStoppedServing reports whether [ShowsNoService] is true of the latest run of a check.
func (srv *Server) HasStoppedServing() bool {
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool { return ShowsNoService(m.Result()) })
}

// ShowsNoService reports whether a result shows that even open connections get nothing of use: the server is silent, or
// its application is broken or gone. A refusal or a 503 does not show that, because a graceful stop begins with one.
func ShowsNoService(r check.Result) bool {
	return isTimeout(r) || r.Cause == check.Unreachable || r.Broken
}

// RefusesClients reports whether the server is dead according to a check of the port that clients use.
func (srv *Server) RefusesClients() bool {
	return srv.isDeadBy(func(c model.Check, _ check.Result) bool { return srv.connectsToPort(c) })
}

// MayRefuseClients is like [Server.RefusesClients], but believes every check except one that another port refuses. That
// refusal shows that the machine and the path to it work, unless the clients' port refuses the probes of a force too.
func (srv *Server) MayRefuseClients() bool {
	return srv.isDeadBy(func(c model.Check, r check.Result) bool {
		return !srv.isRefusedElsewhere(c, r) || srv.refusesForcedProbes()
	})
}

func (srv *Server) isRefusedElsewhere(c model.Check, r check.Result) bool {
	return srv.connectsElsewhere(c) && r.Cause == check.Refused
}

// isDeadBy reports whether the server is dead, and one of the checks that count cannot connect.
func (srv *Server) isDeadBy(counts func(model.Check, check.Result) bool) bool {
	for i, m := range srv.checks {
		r := m.Result().Observed()
		if cannotConnect(r) && counts(srv.decl.Checks[i], r) {
			return srv.IsDead()
		}
	}
	return false
}

func (srv *Server) showsDeath(r check.Result) bool {
	switch {
	case srv.HasForce(), srv.WasOverruled():
		// The operator has overruled any earlier verdict too.
		return cannotConnect(r.Observed())
	case srv.service.FailOpen == model.FailOpenAll:
		return cannotConnect(r)
	}
	return lacksResponse(r)
}
