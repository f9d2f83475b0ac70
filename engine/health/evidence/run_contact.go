package evidence

import (
	"luavs/checks/check"
	"luavs/engine/model"
)

// For fail_open, one run is not enough to say whether a server still responds. This file corrects the contact of a new
// result by what the earlier runs have found.

// excuseLostHandshake lets a server that was responding keep its contact, until as many handshakes in a row have timed
// out as would take down one that is up. One lost packet must not cut its connections.
func excuseLostHandshake(r *Run) {
	if !r.HasHistory {
		return
	}
	isLost := r.Result.Cause == check.Timeout && r.Result.Contact == check.NoContact
	previous := r.last().Observed()
	if !isLost || !previous.IsLateOrWrong() {
		r.Memory.LostHandshakes = 0
		return
	}

	asIfUp := model.Health{State: model.StateUp, Progress: r.Memory.LostHandshakes}
	asIfUp = HealthAfter(r.Check, asIfUp, r.Result)
	r.Memory.LostHandshakes = asIfUp.Progress
	switch {
	case asIfUp.State != model.StateUp:
	case previous.IsLate():
		r.Result.Contact = check.Accepted
	default:
		// A wrong response must not turn into a late one, which would be a sign of overload.
		r.Result.Contact = check.Mismatched
	}
}

// upholdVerdict withdraws the contact of a server that has explicitly failed, until it passes. A database that a query
// has found read-only does not become usable by being too slow to say so again.
func upholdVerdict(r *Run) {
	switch {
	case r.Result.Outcome == check.Fail && r.Result.Cause == check.Verdict:
		r.Memory.HasVerdict = true
	case IsPassing(r.Result.Outcome):
		r.Memory.HasVerdict = false
	case r.Memory.HasVerdict:
		r.Result.WithdrawnContact = r.Result.Contact
		r.Result.Contact = check.NoContact
	}
}
