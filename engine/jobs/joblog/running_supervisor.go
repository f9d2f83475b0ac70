package joblog

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

// This file is the engine's side of the work of policies: their running and pending functions. The policy owns that
// work. A [Supervisor] tells it of reloads and stops, and reports what they have interrupted.

// maxInStatus is how many functions the status lists for each policy.
const maxInStatus = 1000

// A Supervisor follows the work of one policy through all its versions. It implements [model.WorkSupervisor]. Only the
// policy's loop calls Replace and Close; any goroutine may call the other methods.
type Supervisor struct {
	Policy  string
	Log     *slog.Logger
	History *history.Log
	JobLog  *Log
	Stop    *Stop

	active atomic.Pointer[model.WorkList]

	// mu guards interrupted, which has the latest runs that were interrupted.
	mu          sync.Mutex
	interrupted []model.Work
}

// list returns the work of the active version, or nil if that has no code.
func (s *Supervisor) list() model.WorkList {
	if list := s.active.Load(); list != nil {
		return *list
	}
	return nil
}

// Replace makes the work of the next version active, and reports whether the previous version has runs to finish.
func (s *Supervisor) Replace(next model.WorkList) (isFinishing bool) {
	if lasting, ok := next.(model.LastingWork); ok {
		lasting.Supervise(s)
	}
	previous, isLasting := s.list().(model.LastingWork)
	if !isLasting {
		s.Interrupted(s.List(), model.Interruption{Why: "the policy was reloaded or removed"})
	} else if previous != next {
		isFinishing = previous.Replace(next)
	}
	s.active.Store(&next)
	s.Stop.policies.Store(s, true)
	return isFinishing
}

// Close ends all work when the loop stops.
func (s *Supervisor) Close() {
	s.Stop.policies.Delete(s)
	if lasting, ok := s.list().(model.LastingWork); ok {
		lasting.Close()
	} else {
		s.Interrupted(s.List(), model.Interruption{Why: "LuaVS was stopped"})
	}
}

// IsLasting reports whether the active version decides itself what a reload does to its work.
func (s *Supervisor) IsLasting() bool {
	_, isLasting := s.list().(model.LastingWork)
	return isLasting
}

// Reserve is [model.LastingWork.Reserve] for the active version.
func (s *Supervisor) Reserve() (release func()) {
	if lasting, ok := s.list().(model.LastingWork); ok {
		return lasting.Reserve()
	}
	return func() {}
}

// IsStopping implements [model.WorkSupervisor].
func (s *Supervisor) IsStopping() bool { return s.Stop.requested.Load() != nil }

// List implements [model.WorkList].
func (s *Supervisor) List() []model.Work {
	list := s.list()
	if list == nil {
		return nil
	}
	all := list.List()
	for i := range all {
		all[i].Policy = s.Policy
	}
	return all
}

// Cancel implements [model.WorkList].
func (s *Supervisor) Cancel(name, by string) error {
	list := s.list()
	if list == nil {
		return model.ErrWorkEnded
	}
	return list.Cancel(name, by)
}

// Status returns the work that the status shows, and how much of it is left out.
func (s *Supervisor) Status() (shown []model.Work, more int) {
	all := s.List()
	shown = all[:min(len(all), maxInStatus)]
	return shown, len(all) - len(shown)
}
