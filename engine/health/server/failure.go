package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// Not every failure shows that a server cannot take clients. The class of a failure says whether the server is dead, and
// its age whether an action may rely on it.

// A failure says how a run of a check has failed. The rules of this package draw different conclusions from the same
// failure, so each of them lists the classes that it means.
type failure uint8

const (
	// noFailure is the class of a pass, and of a check that could not run.
	noFailure failure = iota

	// failureClosed means that the connection was refused, or that there is no route to the server.
	failureClosed

	// failureReset means that the server has accepted the connection, and then reset it. It also covers a server that has
	// responded, if the function of its check cannot connect to another service.
	failureReset

	// failureSilent means that the run has timed out without a connection.
	failureSilent

	// failureLate means that the server has accepted the connection, but has not responded in time.
	failureLate

	// failureWrong means that the response was not the expected one, even if the run has then timed out waiting for that.
	failureWrong

	// failureVerdict means that a script, a program, a file or an agent has declared the server failed.
	failureVerdict
)

func failureOf(r check.Result) failure {
	if r.Outcome != check.Fail {
		return noFailure
	}
	switch r.Cause {
	case check.Refused, check.Unreachable:
		if r.Contact == check.NoContact {
			return failureClosed
		}
		return failureReset
	case check.Timeout:
		return failureOfTimeout(r.Contact)
	case check.TLS, check.Protocol, check.Status, check.Header, check.Body:
		return failureWrong
	}
	return failureVerdict
}

func failureOfTimeout(contact check.Contact) failure {
	switch contact {
	case check.NoContact:
		return failureSilent
	case check.Mismatched:
		return failureWrong
	}
	return failureLate
}

func failsAs(r check.Result, classes ...failure) bool {
	return slices.Contains(classes, failureOf(r))
}

// The rules follow. Each is true for the classes that have an x in its row. Several also use
// [check.Result.IsLateOrWrong], which stands for the classes reset, late and wrong, unless the server is a standby or has
// lost its primary. Such a server must not get clients, however it responds: an r is true only for it, and an o only for
// other servers.
//
//	                  closed  reset  silent  late  wrong  verdict
//	isTimeout           .       .      x      x      .       .
//	isRefusal           x       x      .      .      .       .
//	isLostHandshake     .       .      x      .      .       .
//	lacksContact        .       .      x      .      .       .     and if the check could not run
//	isWrong             .       o      .      .      o       .
//	lacksResponse       x       x      x      x      .       .
//	cannotConnect       x       r      x      r      .       .
//	rulesOutOverload    x       r      .      .      r       x
//	hasNotReached       x       r      x      r      r       .     and without a failure; wrong only after a timeout

// isTimeout reports whether a run has timed out with nothing wrong in what the server has sent, as happens under load.
func isTimeout(r check.Result) bool { return failsAs(r, failureSilent, failureLate) }

// isRefusal reports whether the checked port has turned the run away. If that is a separate health port, the port of
// the clients may still work.
func isRefusal(r check.Result) bool { return failsAs(r, failureClosed, failureReset) }

// isLostHandshake reports whether the server has not answered the attempt to connect. A dead machine looks like that, and
// so does a busy one whose backlog is full.
func isLostHandshake(r check.Result) bool { return failsAs(r, failureSilent) }

// lacksContact reports whether a run gives no sign that the server's machine is running.
func lacksContact(r check.Result) bool { return isLostHandshake(r) || r.Outcome == check.Unknown }

// isWrong reports whether the server has reacted to the request, but not as the check expects.
func isWrong(r check.Result) bool {
	return failsAs(r, failureReset, failureWrong) && r.IsLateOrWrong()
}

// lacksResponse reports whether the server has sent nothing that the check could evaluate.
func lacksResponse(r check.Result) bool {
	return failsAs(r, failureClosed, failureReset, failureSilent, failureLate)
}

// cannotConnect reports whether not even fail_open or a force could get a client served.
func cannotConnect(r check.Result) bool { return lacksResponse(r) && !r.IsLateOrWrong() }

// rulesOutOverload reports whether a result is a failure that load cannot cause, such as a refusal or a verdict.
func rulesOutOverload(r check.Result) bool {
	return failsAs(r, failureClosed, failureReset, failureWrong, failureVerdict) && !r.IsLateOrWrong()
}

// hasNotReached reports whether a run has had no response that could have been a verdict.
func hasNotReached(r check.Result) bool {
	isCutShort := failsAs(r, noFailure, failureClosed, failureReset) || r.Cause == check.Timeout
	return isCutShort && !r.IsLateOrWrong()
}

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
