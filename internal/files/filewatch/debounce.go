package filewatch

import (
	"time"

	"luavs/internal/clock/schedule"
)

// This file decides when a check or a job reads files that have changed. A shell empties a file before it writes it,
// and git and editors delete it first, so the first change is too early.

// maxWait limits the wait for a file that changes all the time, such as a log.
const maxWait = 500 * time.Millisecond

// A Debounce lasts until files have been unchanged for [Quiet], but no longer than maxWait. The zero Debounce is over.
type Debounce struct{ end, limit time.Time }

// Extend records a change.
func (w *Debounce) Extend(now time.Time) {
	if w.limit.IsZero() {
		w.limit = now.Add(maxWait)
	}
	w.end = schedule.Earliest(now.Add(Quiet), w.limit)
}

// End returns when to read the files.
func (w *Debounce) End() time.Time { return w.end }

// Reset records that the files have been read, so that the next change begins a new wait.
func (w *Debounce) Reset() { *w = Debounce{} }
