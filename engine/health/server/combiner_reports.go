package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// A Combiner is called only once every check has a result. A passive check cannot be asked for one, so the wait may last
// for its whole timeout, and the other checks count for nothing meanwhile. The last report is therefore saved; see
// [model.SavedCheck.Reported]. A report is never made up, because the Combiner may take a server down for what it says.

// missingReport names the first passive check that keeps a Combiner from being called. It returns "" if there is none.
func missingReport(all []*monitor.Monitor) string {
	i := slices.IndexFunc(all, lacksReport)
	if i < 0 {
		return ""
	}
	return describeMissingReport(all[i])
}

func lacksReport(m *monitor.Monitor) bool { return !m.Answered() && isPassive(m) }

func describeMissingReport(m *monitor.Monitor) string {
	return "check.combine waits for a report to " + m.View().Label
}

// withMissingReport adds [missingReport] to the reason for a Combiner's state.
func withMissingReport(reason string, all []*monitor.Monitor) string {
	missing := missingReport(all)
	if reason == "" || missing == "" {
		return reason + missing
	}
	return reason + "; " + missing
}

// ignoresFailure reports whether a Combiner keeps its server up without knowing that another check is down, because it
// is waiting for a report.
func (c *combinerState) ignoresFailure(all []*monitor.Monitor) bool {
	isDown := func(m *monitor.Monitor) bool { return m.State() == model.StateDown && !lacksReport(m) }
	return c.state == model.StateUp && slices.ContainsFunc(all, isDown) && missingReport(all) != ""
}

// hasCurrentReport reports whether the saved checks have a report for the check with an ID that has not expired.
func hasCurrentReport(saved []model.SavedCheck, id string, lifetime time.Duration, now time.Time) bool {
	return slices.ContainsFunc(saved, func(kept model.SavedCheck) bool {
		// The time of a timeout is when the report expired, not when it arrived.
		hasExpired := kept.Cause == check.Timeout || now.Sub(kept.At).Abs() >= lifetime
		return kept.Reported && kept.ID == id && !hasExpired
	})
}

// withRenewedReports returns a copy of the saved checks in which each report has just arrived.
func withRenewedReports(saved []model.SavedCheck, now time.Time) []model.SavedCheck {
	renewed := slices.Clone(saved)
	for i := range renewed {
		if renewed[i].Reported {
			renewed[i].At = now
		}
	}
	return renewed
}
