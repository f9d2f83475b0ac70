package monitor

import (
	"cmp"
	"time"

	"luavs/checks"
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

// fileProbe is implemented by probes whose result depends on files.
type fileProbe interface {
	Files(checks.Target) []string
}

// A writerWait keeps the last result of a check in effect while its files seem to be unfinished.
type writerWait struct {
	quiet filewatch.Debounce

	// graceEnd is when an unusable file begins to count. It is zero while the files are usable.
	graceEnd time.Time
}

// observe records the outcome of a run, and returns when to repeat that run. It returns zero if the outcome counts.
func (w *writerWait) observe(outcome checks.Outcome, now time.Time) (retryAt time.Time) {
	if now.Before(w.quiet.End()) {
		return w.quiet.End()
	}
	w.quiet.Reset()

	if outcome != checks.Unknown {
		w.graceEnd = time.Time{}
		return time.Time{}
	}
	w.graceEnd = cmp.Or(w.graceEnd, now.Add(writerGrace))
	if !now.Before(w.graceEnd) {
		return time.Time{}
	}
	return schedule.Earliest(now.Add(writerPollInterval), w.graceEnd)
}

// watchFiles makes a check that depends on files run whenever they change. A reload does not renew its wait.
func (s *Set) watchFiles(m *Monitor) {
	if probe, ok := m.check.Probe.(fileProbe); ok {
		s.writerWaits[m] = cmp.Or(s.writerWaits[m], &writerWait{})
		s.WatchFiles(m, probe.Files(m.target()))
	}
}

func (s *Set) unwatchFiles(m *Monitor) {
	delete(s.writerWaits, m)
	s.UnwatchFiles(m)
}

// FilesChanged runs the check once its files are quiet, or immediately if it has no result yet. See [Env.WatchFiles].
func (m *Monitor) FilesChanged() {
	m.RunNow()
	s := m.owningSet()
	wait := s.writerWaits[m]
	if wait == nil || !m.hasResult {
		return
	}
	wait.quiet.Extend(time.Now())
	if m.isQueued() {
		s.Queue.Schedule(m, wait.quiet.End())
	}
}

// awaitWriter repeats a run that may have read an unfinished file, and reports whether its result must be discarded. A
// first result always counts, because no other could stay in effect.
func (s *Set) awaitWriter(m *Monitor, result checks.Result, now time.Time) bool {
	wait := s.writerWaits[m]
	if wait == nil {
		return false
	}
	retryAt := wait.observe(result.Outcome, now)
	if retryAt.IsZero() || !m.hasResult {
		return false
	}
	s.Queue.Schedule(m, retryAt)
	return true
}
