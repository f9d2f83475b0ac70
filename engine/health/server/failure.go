package server

import (
	"slices"

	"luavs/checks/check"
)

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
// [checks.Result.IsLateOrWrong], which stands for the classes reset, late and wrong, unless the server is a standby or has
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
