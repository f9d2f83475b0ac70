package monitor

import (
	"time"

	"luavs/checks"
	"luavs/engine/schedule"
)

// MinFileInterval is the least time between two runs of a check whose files keep changing.
const MinFileInterval = 100 * time.Millisecond

// fileBased is implemented by probes whose result depends on files. They also run when these change.
type fileBased interface {
	Files(t checks.Target) []string
}

// watchFiles has a check run when its files change, if it depends on any.
func (s *Set) watchFiles(m *Monitor) {
	if probe, ok := m.check.Probe.(fileBased); ok {
		s.WatchFiles(m, probe.Files(m.target()))
	}
}

// FilesChanged implements the interface of the watcher.
func (m *Monitor) FilesChanged() { m.RunNow() }

// RunNow runs the check now, or again when the present run has ended. A passive check cannot be run.
func (m *Monitor) RunNow() {
	if m.voting != nil {
		m.voting.inquiry = &inquiry{since: time.Now()}
	}
	switch {
	case m.stopped || m.check.ReportTimeout() > 0:
	case !m.due.Taken():
		m.rerun = true
	default:
		m.generation.set.Queue.Schedule(m, schedule.Latest(m.started().Add(MinFileInterval), time.Now()))
	}
}

// rerunIfChanged runs a check again that has just run, if its files changed meanwhile.
func (s *Set) rerunIfChanged(m *Monitor, now time.Time) {
	if m.rerun {
		m.rerun = false
		s.Queue.Schedule(m, schedule.Latest(m.started().Add(MinFileInterval), now))
	}
}
