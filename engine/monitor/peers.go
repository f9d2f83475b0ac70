package monitor

import (
	"time"

	"luavs/engine/model"
)

// intervalsUntilPeersFail bounds the time from the last pass on this director to the first failure on another. The fault
// has begun within one interval, and the other director runs its check within one more.
const intervalsUntilPeersFail = 2

// FailsAheadOfPeers reports whether the check has begun to fail so recently that another director may not have run it
// since. That is never so for a cron check, which all directors run together.
func (m *Monitor) FailsAheadOfPeers(now time.Time) bool {
	interval, hasInterval := m.check.Schedule.(model.Every)
	if !hasInterval || showsNoFault(m.Result()) {
		return false
	}
	return now.Sub(m.lastWell()) < intervalsUntilPeersFail*time.Duration(interval)
}
