package evidence

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/internal/clock/schedule"
)

// countResult moves the health towards another state, which takes as many results as the check's rise or fall says.
func countResult(r *Run) {
	if !r.IsIgnored {
		r.Health = HealthAfter(r.Check, r.Health, r.Result)
	}
}

func explainFall(r Run) reason.Reason {
	fall, isNamed := r.Check.Limits.Causes[r.Result.Cause]
	if isNamed && fall == 0 {
		return reason.CauseIgnored
	}
	return reason.Falling
}

// HealthAfter returns a health after one more result. The first timeout always counts once, so that one stuck request
// does not weigh as much as two.
func HealthAfter(c *model.Check, h model.Health, result check.Result) model.Health {
	if h.Deciding() && countsSkippedRun(c, result) {
		h = h.Observe(result.Outcome, result.Cause, c.Limits)
	}
	return h.Observe(result.Outcome, result.Cause, c.Limits)
}

// countsSkippedRun reports whether a timeout also stands for the run that it has displaced, so that a frozen server
// leaves almost as soon as one that refuses. With an interval of a second or less, a short stall would then take a
// server down.
func countsSkippedRun(c *model.Check, result check.Result) bool {
	if !c.IsPatient || result.Cause != check.Timeout {
		return false
	}
	every, _ := c.Schedule.(schedule.Every)
	interval := time.Duration(every)
	_, hasOwnLimit := c.Limits.Causes[check.Timeout]
	return interval > time.Second && result.Took >= interval && !hasOwnLimit
}

// IsPassing reports whether an outcome supports the state up.
func IsPassing(outcome check.Outcome) bool {
	return outcome == check.Pass || outcome == check.Degraded
}
