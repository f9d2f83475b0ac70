package monitor

import (
	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/model"
)

// For fail_open, one run is not enough to say whether a server still responds. This file corrects the contact of a new
// result by what the earlier runs have found.

// excuseLostHandshake lets a server that was responding keep its contact, until as many handshakes in a row have timed
// out as would take down one that is up. One lost packet must not cut its connections.
func (m *Monitor) excuseLostHandshake(result checks.Result) checks.Result {
	if m.failures == nil {
		return result
	}
	isLost := result.Cause == checks.Timeout && result.Contact == check.NoContact
	previous := m.ownResult().Observed()
	if !isLost || !previous.IsLateOrWrong() {
		m.failures.lostHandshakes = 0
		return result
	}

	asIfUp := model.Health{State: model.StateUp, Progress: m.failures.lostHandshakes}
	asIfUp = m.count(asIfUp, result)
	m.failures.lostHandshakes = asIfUp.Progress
	switch {
	case asIfUp.State != model.StateUp:
	case previous.IsLate():
		result.Contact = check.Accepted
	default:
		// A wrong response must not turn into a late one, which would be a sign of overload.
		result.Contact = check.Mismatched
	}
	return result
}

// upholdVerdict withdraws the contact of a server that has explicitly failed, until it passes. A database that a query
// has found read-only does not become usable by being too slow to say so again.
func (m *Monitor) upholdVerdict(result checks.Result) checks.Result {
	switch {
	case result.Outcome == checks.Fail && result.Cause == checks.Verdict:
		m.ensureFailures().hasVerdict = true
	case m.failures == nil:
	case isPassing(result.Outcome):
		m.failures.hasVerdict = false
	case m.failures.hasVerdict:
		result.WithdrawnContact = result.Contact
		result.Contact = check.NoContact
	}
	return result
}
