package monitor

import (
	"cmp"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
)

// policyCode is a probe or an evaluator that consists of the policy's own code, which the ID of a check leaves out.
type policyCode interface{ HistoryKey() string }

// HistoryKey returns what identifies a check across edits of the policy if its ID is not enough, and otherwise "".
func HistoryKey(check *model.Check) string {
	if evaluator, ok := check.Evaluator.(policyCode); ok {
		return evaluator.HistoryKey()
	}
	if probe, ok := check.Probe.(policyCode); ok {
		return probe.HistoryKey()
	}
	return ""
}

// historyID is equal for a check and the one whose results it continues after a reload or a restart.
func historyID(check *model.Check) string { return cmp.Or(HistoryKey(check), check.ID) }

// SavedID returns the ID under which the check is saved.
func (m *Monitor) SavedID() string { return historyID(m.check) }

// Saved returns the state of the check that is saved across restarts.
func (m *Monitor) Saved() model.SavedCheck {
	explanation := m.Explanation()
	isReported := m.isPassive() && m.hasResult && !m.resultIgnored
	return model.SavedCheck{
		ID:      m.SavedID(),
		State:   m.State(),
		Streak:  m.health.Streak,
		Lean:    m.health.Progress,
		Advice:  m.Advice(),
		Reason:  explanation.Reason,
		Cause:   explanation.Cause,
		Standby: explanation.Standby,
		Orphan:  explanation.Orphan,
		Busy:    explanation.Busy,
		Memory:  m.ownResult().Memory,
		At:      m.lastRun.endedAt,

		StandbyRun: m.standbyRun(),
		HasVerdict: m.failures != nil && m.failures.hasVerdict,
		Reported:   isReported,
		Degraded:   isReported && explanation.Outcome == check.Degraded,
	}
}

// Restore looks up the monitor's check in the saved ones, and continues from there. If the check was not saved, it
// calls [Monitor.Assume] with state and reason. It does nothing once the monitor has a result.
func (m *Monitor) Restore(saved []model.SavedCheck, state model.State, reason string) {
	if m.hasResult {
		return
	}
	i := m.indexIn(saved)
	if i < 0 {
		// A new check must not take down another server that shares it, and that was restored as up.
		isUpForAnother := len(m.servers) > 1 && m.health.State == model.StateUp && m.health != model.StartHealth(m.check.Initial)
		if !isUpForAnother {
			m.Assume(state, reason)
		}
		return
	}

	// The numbers come from a file, so they are clamped to their valid ranges.
	kept := saved[i]
	m.health = model.Health{
		State:    kept.State,
		Streak:   max(kept.Streak, 0),
		Progress: min(max(kept.Lean, 0), model.FullProgress-1),
	}
	m.last = new(kept.Result())
	m.lastRun = runTimes{endedAt: kept.At}
	m.setAdvice(kept.Advice)
	m.hasResult = kept.Reported && m.isPassive()
}

// indexIn returns the position of the monitor's check among the saved ones, or -1.
func (m *Monitor) indexIn(saved []model.SavedCheck) int {
	id := m.SavedID()
	return slices.IndexFunc(saved, func(kept model.SavedCheck) bool { return kept.ID == id })
}

// RestoreDelay continues a check that was saved as up, if its last run is no older than [Monitor.TimeToFall], and
// reports whether it did. A passive check has no delay to continue.
func (m *Monitor) RestoreDelay(saved []model.SavedCheck, now time.Time) bool {
	kept := m.ownSaved(saved)
	isRecent := now.Sub(kept.At).Abs() < m.TimeToFall()
	if kept.State != model.StateUp || !isRecent || m.health.State == model.StateDown || m.isPassive() {
		return false
	}
	m.Restore(saved, kept.State, kept.Reason)
	return true
}

// DropInitialUp lets the first result decide for a check that was saved as down, but is declared to start as up. It
// does the same for one that was saved as unknown, which still waited for that result after an earlier restart.
func (m *Monitor) DropInitialUp(saved []model.SavedCheck) { m.dropInitialUp(m.ownSaved(saved)) }

func (m *Monitor) dropInitialUp(kept model.SavedCheck) {
	wasNotUp := kept.ID != "" && kept.State != model.StateUp
	if wasNotUp && m.health.State == model.StateUp {
		m.health = model.Health{}
	}
}

// ownSaved returns the monitor's saved check. That is zero once the monitor has a result, or if other servers share it.
func (m *Monitor) ownSaved(saved []model.SavedCheck) model.SavedCheck {
	i := m.indexIn(saved)
	if i < 0 || m.hasResult || len(m.servers) > 1 {
		return model.SavedCheck{}
	}
	return saved[i]
}

// RestoreStandbyRun restores the evidence for [Monitor.WasPromoted], which unlike the health is also valid after a cold
// start. It does nothing once the monitor has a result.
func (m *Monitor) RestoreStandbyRun(saved []model.SavedCheck) {
	for _, kept := range saved {
		if kept.ID == m.SavedID() && !m.hasResult {
			m.setStandbyRun(kept.StandbyRun)
		}
	}
}

// RestoreVerdict restores an explicit verdict against the server, which only a pass lifts, even after a cold start. It
// does nothing once the monitor has a result.
func (m *Monitor) RestoreVerdict(saved []model.SavedCheck) {
	for _, kept := range saved {
		if kept.ID == m.SavedID() && kept.HasVerdict && !m.hasResult {
			m.ensureFailures().hasVerdict = true
		}
	}
}

// Assume sets the state of a monitor, and the reason that the status shows for it. It does nothing once the monitor has
// a result.
func (m *Monitor) Assume(state model.State, reason string) {
	if !m.hasResult {
		m.assumeHealth(model.Health{State: state}, reason)
	}
}

// assumeHealth sets a health that no result supports. It copies the last result, which other monitors may share.
func (m *Monitor) assumeHealth(assumed model.Health, reason string) {
	result := m.Result()
	result.Reason = reason
	m.last = &result
	m.health = assumed
}

// Remember prepares a check for its first result after a restart of the proxy. That result still decides, but a check that
// was up stays up while it ends with errors. With keepsDown, one that was not up does not start as up.
func (m *Monitor) Remember(saved []model.SavedCheck, keepsDown bool) {
	i := m.indexIn(saved)
	switch {
	case i < 0, m.hasResult:
	case saved[i].State == model.StateUp:
		m.owningSet().upBeforeStart[m] = saved[i]
	case keepsDown:
		m.dropInitialUp(saved[i])
	}
}

// continueAfterError restores the state that [Monitor.Remember] has kept if the first result is an error, and forgets it
// at the first pass or failure. Where a policy selects one server, another may have become the primary during the stop,
// so only a result counts.
func (s *Set) continueAfterError(m *Monitor, result check.Result) {
	kept, wasUp := s.upBeforeStart[m]
	isError := result.Outcome == check.Unknown
	isLaterError := isError && m.hasResult
	if !wasUp || isLaterError {
		return
	}
	selectsOne := func(srv Server) bool { return srv.Service().DeciderTraits.SelectsOne }
	fillsGap := isError && m.health.State != model.StateUp && !slices.ContainsFunc(m.servers, selectsOne)
	if fillsGap {
		m.Restore([]model.SavedCheck{kept}, kept.State, kept.Reason)
	} else {
		delete(s.upBeforeStart, m)
	}
}

// RestsOnSavedState reports whether the check is up only because it was before the start, and has had only errors since.
func (m *Monitor) RestsOnSavedState() bool {
	_, wasUp := m.owningSet().upBeforeStart[m]
	return wasUp && m.hasResult
}
