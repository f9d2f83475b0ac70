package reload

import (
	"cmp"
	"time"
)

const (
	// absenceGrace is how long a policy file may be missing before it counts as deleted. git, rsync and some editors
	// delete a file before they write its successor.
	absenceGrace = 5 * time.Second

	// maxAbsenceDelay limits the delay of a reload while one file after another disappears.
	maxAbsenceDelay = 30 * time.Second
)

// absences delay automatic reloads while a deployment seems to be under way.
type absences struct {
	// since says when each missing file was first missed.
	since map[string]time.Time

	// limit is the latest end of the current delay, and delayOver receives at its end. Both are zero without a delay.
	limit     time.Time
	delayOver <-chan time.Time
}

// delay records the files that are missing now, and reports whether a reload must wait for one of them.
func (a *absences) delay(missing []string) bool {
	now := time.Now()
	since := map[string]time.Time{}
	var wait time.Duration
	for _, file := range missing {
		since[file] = cmp.Or(a.since[file], now)
		graceLeft := absenceGrace - now.Sub(since[file])
		wait = max(wait, graceLeft)
	}

	limit := cmp.Or(a.limit, now.Add(maxAbsenceDelay))
	wait = min(wait, limit.Sub(now))
	if wait <= 0 {
		*a = absences{since: since}
		return false
	}
	*a = absences{since: since, limit: limit, delayOver: time.After(wait)}
	return true
}

// skipGrace keeps a file that has long been missing from delaying a reload.
func (a *absences) skipGrace(file string) {
	if a.since == nil {
		a.since = map[string]time.Time{}
	}
	a.since[file] = time.Now().Add(-absenceGrace)
}

// vanishedFiles returns the removed files that are worth waiting for. One whose text exists under another name is not,
// because its rename is complete.
func (s *Set) vanishedFiles(d *draft) (vanished []string) {
	for _, file := range d.removed {
		if !d.hasText(s.active[file].src.sum) {
			vanished = append(vanished, file)
		}
	}
	return vanished
}
