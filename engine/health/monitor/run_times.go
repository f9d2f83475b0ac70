package monitor

import (
	"time"

	"luavs/checks/check"
)

// runTimes says when a finished run began and ended.
type runTimes struct {
	endedAt time.Time

	// took and waited are documented at [checks.Result].
	took, waited time.Duration
}

func timesOf(result check.Result, endedAt time.Time) runTimes {
	return runTimes{endedAt: endedAt, took: result.Took, waited: result.Waited}
}

// startedAt returns when the run began. A run in a busy policy may have had its response long before it ended, so its
// result is only as recent as this time.
func (r runTimes) startedAt() time.Time { return r.endedAt.Add(-r.took - r.waited) }
