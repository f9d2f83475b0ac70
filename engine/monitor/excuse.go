package monitor

import (
	"luavs/checks"
	"luavs/engine/health"
)

// An excuse is why a check is down although its server has not failed: the server is a standby, or a replica that has
// lost its primary. Such a check is down already, so its health cannot count the results that take the excuse away.
type excuse struct {
	standby, orphan bool  // as in [checks.Result]
	progress        int32 // of the worse results in a row towards fall, as in [health.Health]
}

func excuseOf(r checks.Result) excuse { return excuse{standby: r.Standby, orphan: r.Orphan} }

// isBetterThan reports whether a server is in a better condition with e. A healthy standby is best, and a failure worst.
func (e excuse) isBetterThan(other excuse) bool {
	if e.orphan {
		return !other.orphan && !other.standby
	}
	return e.standby && (other.orphan || !other.standby)
}

// applyExcuse returns a new result as it counts. A worse one keeps the excuse of the last, with its own reason, until
// there have been as many in a row as would take down a server that is up.
func (m *Monitor) applyExcuse(r checks.Result) checks.Result {
	if last := m.ownResult(); last.Outcome == checks.Fail { // it may have been restored, inherited or voted
		m.excuse.standby, m.excuse.orphan = last.Standby, last.Orphan
	}
	switch {
	case m.health.State != health.StateDown:
		m.excuse = excuse{}
		return r
	case r.Outcome == checks.Unknown:
		return r
	case r.Outcome != checks.Fail || !m.excuse.isBetterThan(excuseOf(r)):
		m.excuse.progress = 0
		return r
	}
	asIfUp := health.Health{State: health.StateUp, Progress: m.excuse.progress}
	if !m.resultIgnored {
		asIfUp = asIfUp.Observe(r.Outcome, r.Cause, m.check.Limits)
	}
	m.excuse.progress = asIfUp.Progress
	if asIfUp.State == health.StateUp {
		r.Standby, r.Orphan = m.excuse.standby, m.excuse.orphan
	}
	return r
}

// isDeciding reports whether the next results may change the state of the check, or take its excuse away.
func (m *Monitor) isDeciding() bool { return m.health.Deciding() || m.excuse.progress > 0 }
