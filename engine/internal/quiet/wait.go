// Package quiet decides when a check or a job reads files that have changed. A shell empties a file before it writes it,
// and git and editors delete it first, so the first change is too early.
package quiet

import (
	"time"

	"luavs/checks/filewatch"
	"luavs/engine/schedule"
)

// maxWait limits the wait for a file that changes all the time, such as a log.
const maxWait = 500 * time.Millisecond

// A Wait lasts until files have been unchanged for [filewatch.Quiet], but no longer than maxWait. The zero Wait is over.
type Wait struct{ end, limit time.Time }

// Extend records a change.
func (w *Wait) Extend(now time.Time) {
	if w.limit.IsZero() {
		w.limit = now.Add(maxWait)
	}
	w.end = schedule.Earliest(now.Add(filewatch.Quiet), w.limit)
}

// End returns when to read the files.
func (w *Wait) End() time.Time { return w.end }

// Reset records that the files have been read, so that the next change begins a new wait.
func (w *Wait) Reset() { *w = Wait{} }
