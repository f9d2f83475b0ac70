package monitor

import (
	"luavs/checks/check"
	"luavs/engine/health/evidence"
)

// isContradicted reports whether recent results contradict the state of the check or its excuse, but not yet often
// enough to change it.
func (m *Monitor) isContradicted() bool { return m.health.Deciding() || m.worsening > 0 }

// PresumesStandby reports whether the last result only has the excuse of a standby, which the server has not claimed
// to be. Votes and saved results lack the count of excused failures, but a role is always reported as a verdict.
func (m *Monitor) PresumesStandby() bool {
	result := m.Result()
	if !m.check.FallsOnDemotion || evidence.SeverityOf(result) != evidence.SeverityStandby {
		return false
	}
	return m.worsening > 0 || result.Cause != check.Verdict
}
