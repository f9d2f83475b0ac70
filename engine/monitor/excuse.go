package monitor

import (
	"luavs/checks"
	"luavs/engine/health"
)

// A check can be down although its server has not failed, because the server is a standby or a replica that has lost
// its primary. The health of such a check cannot count the results that take this excuse away, as it is down already.

// A severity says how bad a failed result is.
type severity uint8

const (
	severityStandby severity = iota
	severityOrphan
	severityFailure
)

func severityOf(r checks.Result) severity {
	switch {
	case r.Orphan:
		return severityOrphan
	case r.Standby:
		return severityStandby
	}
	return severityFailure
}

// applyExcuse returns a new result as it counts. A worse failure than the latest keeps the excuse of that one, with its
// own reason, until there have been as many in a row as would take down a server that is up.
func (m *Monitor) applyExcuse(r checks.Result) checks.Result {
	if r.Outcome == checks.Unknown {
		return r
	}
	before := m.latestFailure()
	isWorse := r.Outcome == checks.Fail && before != nil && severityOf(r) > severityOf(*before)
	if m.health.State != health.StateDown || !isWorse {
		m.worsening = 0
		return r
	}
	asIfUp := health.Health{State: health.StateUp, Progress: m.worsening}
	if !m.resultIgnored {
		asIfUp = asIfUp.Observe(r.Outcome, r.Cause, m.check.Limits)
	}
	m.worsening = asIfUp.Progress
	if asIfUp.State == health.StateUp {
		r.Standby, r.Orphan = before.Standby, before.Orphan
	}
	return r
}

// latestFailure returns the latest result that was a failure, or nil.
func (m *Monitor) latestFailure() *checks.Result {
	if m.last != nil && m.last.Outcome == checks.Fail {
		return m.last
	}
	return m.failure
}

// isDeciding reports whether the next results may change the state of the check, or take its excuse away.
func (m *Monitor) isDeciding() bool { return m.health.Deciding() || m.worsening > 0 }
