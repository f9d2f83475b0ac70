package monitor

import (
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// An action against a server, such as a restart, becomes due by a timer, when the last result may be hours old. It
// therefore waits for a current result. In this file, due is the time at which the action became due.
const (
	// maxResultAge is how long before an action a result is still current. Checks with the default interval always have
	// such a result.
	maxResultAge = 3 * time.Second

	// resultMargin is added to the time that runs should take, for a busy director and for the votes of a cluster.
	resultMargin = 10 * time.Second
)

// Postpones reports whether an action has to wait, because the check has no current result, or is down but passes.
// Either wait ends when the result or the recovery is overdue, and the action then goes by the state of the check.
func (m *Monitor) Postpones(due, now time.Time) bool {
	if m.isPassive() {
		// It cannot be run, and its next report may be hours away.
		return false
	}
	if m.wasJustVotedDown(due) {
		return false
	}
	// A run from before a repair may have to end first.
	resultBy := due.Add(2*m.check.Timeout + resultMargin)
	if !m.hasCurrentResult(due) {
		return now.Before(resultBy)
	}
	restsAfterPass := m.isResting() && m.voting.restsAfterPass
	hasPassed := evidence.IsPassing(m.ownResult().Outcome) || restsAfterPass
	isRecovering := m.State() == model.StateDown && hasPassed
	return isRecovering && now.Before(m.risesBy(resultBy))
}

// RunFor runs the check early for an action, unless it has a current result or is about to get one.
func (m *Monitor) RunFor(due time.Time) {
	if m.hasResult && m.isQueued() && !m.hasCurrentResult(due) {
		if m.State() == model.StateDown {
			m.ensureFailures().interventions.mayRiseEarly = true
		}
		m.RunNow()
	}
}

// wasJustVotedDown reports whether other directors of a cluster have seen a current failure that this one does not.
func (m *Monitor) wasJustVotedDown(due time.Time) bool {
	if m.voting == nil || m.State() != model.StateDown {
		return false
	}
	return due.Sub(m.voting.votedDownAt) <= maxResultAge && !m.predatesRepair(m.voting.votedDownAt)
}

func (m *Monitor) hasCurrentResult(due time.Time) bool {
	isRecent := m.hasResult && due.Sub(m.At()) <= maxResultAge
	return isRecent && !m.predatesRepair(m.lastRun.startedAt()) && !m.wasCutShort()
}

// predatesRepair reports whether evidence from a time is too old to say if the last repair has helped.
func (m *Monitor) predatesRepair(at time.Time) bool {
	return m.failures != nil && !at.After(m.failures.interventions.repairedAt)
}

// wasCutShort reports whether the last run was a second try that has timed out sooner than the check allows. That keeps
// a server out of rotation, but a slow one may well be healthy.
func (m *Monitor) wasCutShort() bool {
	wasSecondTry := m.triedTwice && m.runs == 1
	return wasSecondTry && m.check.Timeout > m.secondTryTimeout() && m.ownResult().Cause == check.Timeout
}

// risesBy returns when the check is up at the latest if its server is healthy from t on. That includes the other
// directors of a cluster, which keep to their schedule. If they still vote down then, this director is outvoted.
func (m *Monitor) risesBy(t time.Time) time.Time {
	t = t.Add(m.check.Slow + m.check.Jitter)
	for range m.check.Limits.Rise {
		t = schedule.Latest(t.Add(m.check.Fast), m.check.Schedule.Next(t)).Add(m.check.Timeout)
	}
	return t
}

// lastWell returns when the server was last seen without a fault; see [model.CheckView.LastWell].
func (m *Monitor) lastWell() time.Time {
	if m.hasResult && m.last != nil && showsNoFault(*m.last) {
		return m.At()
	}
	if m.failures == nil {
		return time.Time{}
	}
	return m.failures.lastWell
}

// LastResponseOf returns when the check last got a good response from the address and port of a server, or zero.
func (m *Monitor) LastResponseOf(server netip.AddrPort) time.Time {
	readsResponse := !m.check.ReadsNoResponse && m.check.Target(server) == server
	if !readsResponse || m.Result().NoReply {
		return time.Time{}
	}
	return m.lastWell()
}

// showsNoFault is true for a pass, and if a database has responded that it is a standby or full.
func showsNoFault(result check.Result) bool {
	isStandby := result.Standby && result.Cause == check.Verdict
	return evidence.IsPassing(result.Outcome) || isStandby || result.Busy
}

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
