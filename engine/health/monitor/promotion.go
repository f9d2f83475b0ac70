package monitor

import (
	"cmp"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
)

// A standby that restarts without its configuration claims to be the primary, and may be empty. The order of results
// cannot tell that from a promotion, so a monitor remembers in which run of the server it has found the standby.

// WasPromoted reports whether the check passes on a server that has not restarted since it was a standby. If the server
// does not identify its run, any failed check counts as a restart.
//
// Clients leave a server that may still be the primary only for one of which this is true.
func (m *Monitor) WasPromoted() bool {
	latest := m.ownResult()
	if !evidence.IsPassing(latest.Outcome) {
		// The other directors of a cluster may be the first to see the new role.
		latest = m.Result()
	}
	if !evidence.IsPassing(latest.Outcome) || m.check.Role == model.RoleReplica {
		return false
	}
	run := standbyRunAfter(m.standbyRun(), latest)
	return run.Seen && !run.MayHaveEnded
}

// trackStandbyRun takes note of a result of this director, before any excuse is applied, or of a cluster's verdict.
func (m *Monitor) trackStandbyRun(result check.Result) {
	m.setStandbyRun(standbyRunAfter(m.standbyRun(), result))
}

func standbyRunAfter(run model.StandbyRun, result check.Result) model.StandbyRun {
	canCompare := run.ID != check.NoRunID && result.RunID != check.NoRunID
	switch {
	case claimsStandby(result):
		return model.StandbyRun{Seen: true, ID: cmp.Or(result.RunID, run.ID)}
	case !run.Seen, canCompare && result.RunID != run.ID:
		return model.StandbyRun{}
	case canCompare:
		run.MayHaveEnded = false
	case result.Outcome == check.Fail:
		run.MayHaveEnded = true
	}
	return run
}

// claimsStandby reports whether the server itself has said that it is a standby. In a cluster's verdict, the field
// Standby may be only the excuse of a failure.
func claimsStandby(result check.Result) bool {
	hasNamedRole := result.RunID != check.NoRunID || result.Cause == check.Verdict
	return result.Standby && !result.Busy && hasNamedRole
}

func (m *Monitor) standbyRun() model.StandbyRun {
	if m.failures == nil {
		return model.StandbyRun{}
	}
	return m.failures.standbyRun
}

// setStandbyRun allocates nothing for a check that has never found a standby.
func (m *Monitor) setStandbyRun(run model.StandbyRun) {
	if run != m.standbyRun() {
		m.ensureFailures().standbyRun = run
	}
}
