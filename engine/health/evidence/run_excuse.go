package evidence

import (
	"luavs/checks/check"
	"luavs/engine/model"
)

// A database check can be down although its server has not failed. The server may be full, a standby, or an orphan,
// which is a replica that has lost its primary. Such a reason is called an excuse.
//
// One lost packet must not turn an excused server into a failed one. The health cannot count such failures,
// because the check is down already, so [Memory.Worsening] counts them.

// A Severity orders failed results from the best excuse to none.
type Severity uint8

// These are the severities of a standby, an orphan, a full server, and any other result.
const (
	SeverityStandby Severity = iota
	SeverityOrphan
	SeverityBusy
	SeverityFailure
)

// SeverityOf returns the severity of a result, by its excuse.
func SeverityOf(result check.Result) Severity {
	switch {
	case result.Orphan:
		return SeverityOrphan
	case result.Standby:
		return SeverityStandby
	case result.Busy:
		return SeverityBusy
	}
	return SeverityFailure
}

// keepExcuse lets a failure that is more severe than the previous one keep the previous excuse, until there have been
// as many in a row as would take down a server that is up.
func keepExcuse(r *Run) {
	result := &r.Result
	if result.Outcome == check.Unknown {
		return
	}
	if result.Busy {
		// A full server cannot name its role, so it keeps the one that it had.
		result.Standby = r.last().Standby
		result.Orphan = r.last().Orphan
		r.Memory.Worsening = 0
		return
	}

	previous := r.LastFailure
	isWorse := result.Outcome == check.Fail && previous != nil && SeverityOf(*result) > SeverityOf(*previous)
	mayHaveExcuse := r.Health.State == model.StateDown || r.last().Busy
	if !mayHaveExcuse || !isWorse {
		r.Memory.Worsening = 0
		return
	}

	// Count the failure on an imaginary check that is up, so that the usual fall limits decide when the excuse ends.
	asIfUp := model.Health{State: model.StateUp, Progress: r.Memory.Worsening}
	if !r.IsIgnored {
		asIfUp = HealthAfter(r.Check, asIfUp, *result)
	}
	r.Memory.Worsening = asIfUp.Progress
	if asIfUp.State == model.StateUp {
		result.Standby = previous.Standby
		result.Orphan = previous.Orphan
		result.Busy = previous.Busy
	}
}
