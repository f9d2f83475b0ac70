package evidence

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
)

const (
	// writerGrace is how long a file may be unusable before that counts. A shell empties a file before it starts the
	// command that fills it.
	writerGrace = 5 * time.Second

	// writerPollInterval is how often the file is read meanwhile, because some file systems report no changes.
	writerPollInterval = time.Second
)

// A WriterWait keeps the last result of a check in effect while its files seem to be unfinished.
type WriterWait struct {
	// Quiet ends when the files have not changed for a moment. The caller extends it at each change.
	Quiet filewatch.Debounce

	// graceEnd is when an unusable file begins to count. It is zero while the files are usable.
	graceEnd time.Time
}

// observe records the outcome of a run, and returns when to repeat that run. It returns zero if the outcome counts.
func (w *WriterWait) observe(outcome check.Outcome, now time.Time) (retryAt time.Time) {
	if now.Before(w.Quiet.End()) {
		return w.Quiet.End()
	}
	w.Quiet.Reset()

	if outcome != check.Unknown {
		w.graceEnd = time.Time{}
		return time.Time{}
	}
	w.graceEnd = cmp.Or(w.graceEnd, now.Add(writerGrace))
	if !now.Before(w.graceEnd) {
		return time.Time{}
	}
	return schedule.Earliest(now.Add(writerPollInterval), w.graceEnd)
}

// awaitWriter discards a run that may have read an unfinished file. A first result always counts, because no other
// could stay in effect.
func awaitWriter(r *Run) {
	if r.Writer == nil {
		return
	}
	retryAt := r.Writer.observe(r.Result.Outcome, r.EndedAt)
	if !retryAt.IsZero() && r.HasResult {
		r.Repeat = AfterWriter
		r.RepeatAt = retryAt
	}
}
