package monitor

import (
	"cmp"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
)

// fileProbe is implemented by probes whose result depends on files.
type fileProbe interface {
	Files(check.Target) []string
}

// watchFiles makes a check that depends on files run whenever they change. A reload does not renew its wait.
func (s *Set) watchFiles(m *Monitor) {
	if probe, ok := m.check.Probe.(fileProbe); ok {
		s.writerWaits[m] = cmp.Or(s.writerWaits[m], &evidence.WriterWait{})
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
	wait.Quiet.Extend(time.Now())
	if m.isQueued() {
		s.Queue.Schedule(m, wait.Quiet.End())
	}
}
