package monitor

import (
	"luavs/checks"
	"luavs/engine/model"
)

// A database check can be down although its server has not failed. The server may be full, a standby, or an orphan,
// which is a replica that has lost its primary. Such a reason is called an excuse.
//
// One lost packet must not turn an excused server into a failed one. Monitor.health cannot count such failures,
// because the check is down already, so Monitor.worsening counts them.

// A severity orders failed results from the best excuse to none.
type severity uint8

const (
	severityStandby severity = iota
	severityOrphan
	severityBusy
	severityFailure
)

func severityOf(result checks.Result) severity {
	switch {
	case result.Orphan:
		return severityOrphan
	case result.Standby:
		return severityStandby
	case result.Busy:
		return severityBusy
	}
	return severityFailure
}

// applyExcuse returns a new result in the form in which it counts. A failure that is more severe than the previous one
// keeps the previous excuse, until there have been as many in a row as would take down a server that is up.
func (m *Monitor) applyExcuse(result checks.Result) checks.Result {
	if result.Outcome == checks.Unknown {
		return result
	}
	last := m.ownResult()
	if result.Busy {
		// A full server cannot name its role, so it keeps the one that it had.
		result.Standby = last.Standby
		result.Orphan = last.Orphan
		m.worsening = 0
		return result
	}

	previous := m.latestFailure()
	isWorse := result.Outcome == checks.Fail && previous != nil && severityOf(result) > severityOf(*previous)
	mayHaveExcuse := m.health.State == model.StateDown || last.Busy
	if !mayHaveExcuse || !isWorse {
		m.worsening = 0
		return result
	}

	// Count the failure on an imaginary check that is up, so that the usual fall limits decide when the excuse ends.
	asIfUp := model.Health{State: model.StateUp, Progress: m.worsening}
	if !m.resultIgnored {
		asIfUp = m.count(asIfUp, result)
	}
	m.worsening = asIfUp.Progress
	if asIfUp.State == model.StateUp {
		result.Standby = previous.Standby
		result.Orphan = previous.Orphan
		result.Busy = previous.Busy
	}
	return result
}

// isContradicted reports whether recent results contradict the state of the check or its excuse, but not yet often
// enough to change it.
func (m *Monitor) isContradicted() bool { return m.health.Deciding() || m.worsening > 0 }

// PresumesStandby reports whether the last result only has the excuse of a standby, which the server has not claimed
// to be. Votes and saved results lack the count of excused failures, but a role is always reported as a verdict.
func (m *Monitor) PresumesStandby() bool {
	result := m.Result()
	if !m.check.FallsOnDemotion || severityOf(result) != severityStandby {
		return false
	}
	return m.worsening > 0 || result.Cause != checks.Verdict
}
