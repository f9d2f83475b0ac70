package monitor

import (
	"time"

	"luavs/internal/clock/schedule"
)

// maxWaitForPeers limits the wait for the run of another director. If the path of this one is bad, its clients fail
// meanwhile, which is worse than a needless failover.
const maxWaitForPeers = time.Minute

// FailsAheadOfPeers reports whether the check has begun to fail so recently that another director may not have run it
// since. That is never so for a cron check, which all directors run together.
func (m *Monitor) FailsAheadOfPeers(now time.Time) bool {
	interval, hasInterval := m.check.Schedule.(schedule.Every)
	if !hasInterval || showsNoFault(m.Result()) {
		return false
	}
	// The fault has begun within one interval, and the other director runs its check within one more.
	failedBy := m.lastWell().Add(time.Duration(interval))
	return now.Sub(failedBy) < min(time.Duration(interval), maxWaitForPeers)
}
