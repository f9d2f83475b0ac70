package joblog

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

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

const (
	// maxReported is how many interrupted functions are reported one by one.
	maxReported = 20

	// recently is how long the status lists a run that was interrupted.
	recently = time.Minute
)

// Interrupted implements [model.WorkSupervisor]. All work goes to the log and the event history, and that which nothing
// will make up for also becomes a problem.
func (s *Supervisor) Interrupted(all []model.Work, cause model.Interruption) {
	now := time.Now()
	s.record(all, cause.Why, now)
	warn := s.JobLog.WarnOfInterruption
	if cause.ExceedsLimit {
		warn = s.JobLog.Warn
	}
	// Of several functions with one origin, the first has the last word, because it has started the others.
	for _, w := range slices.Backward(all) {
		if w.Origin.ID != "" {
			s.remember(w, now)
		}
		if w.Origin.NeedsWarning && cause.Advice != "" {
			advice := cmp.Or(w.Origin.Advice, cause.Advice)
			evidence := fmt.Sprintf("%s was interrupted because %s; %s; %s", w.Title(), cause.Why, progressOf(w, now), advice)
			warn(s.Policy, w.Origin, evidence, now)
		}
	}
}

// Failed implements [model.WorkSupervisor].
func (s *Supervisor) Failed(origin model.WorkOrigin, evidence string) {
	s.JobLog.Warn(s.Policy, origin, evidence, time.Now())
}

// Succeeded implements [model.WorkSupervisor].
func (s *Supervisor) Succeeded(origin model.WorkOrigin) { s.JobLog.EndWarning(s.Policy, origin) }

func progressOf(w model.Work, now time.Time) string {
	progress := "it was " + w.Progress(now)
	if w.About != "" {
		progress += " (" + w.About + ")"
	}
	return progress
}

func (s *Supervisor) record(all []model.Work, why string, now time.Time) {
	reported := all[:min(len(all), maxReported)]
	for _, w := range reported {
		s.log(w.Title(), progressOf(w, now), why)
		// The interrupted run of a job gets its entry from the job's own record.
		if w.Kind != model.WorkJob {
			s.addToHistory(w.Title(), progressOf(w, now), why)
		}
	}

	if omitted := len(all) - len(reported); omitted > 0 {
		const title = "further work"
		progress := fmt.Sprintf("%d functions were running or pending", omitted)
		s.log(title, progress, why)
		s.addToHistory(title, progress, why)
	}
}

func (s *Supervisor) log(title, progress, why string) {
	s.Log.Warn("unfinished work was interrupted", "work", title, "progress", progress, "because", why,
		"fix", "check what it has left undone")
}

func (s *Supervisor) addToHistory(title, progress, why string) {
	s.History.Add(s.Policy, Subject(s.Policy, title), history.JobInterrupted, why+"; "+progress, "")
}

func (s *Supervisor) remember(w model.Work, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w.Policy = s.Policy
	w.InterruptedAt = now
	s.interrupted = slices.Insert(s.interrupted, 0, w)
	s.interrupted = s.interrupted[:min(len(s.interrupted), maxReported)]
}

// RecentlyInterrupted returns the jobs, handlers and remedies that were interrupted a moment ago, with their tasks.
func (s *Supervisor) RecentlyInterrupted() []model.Work {
	s.mu.Lock()
	defer s.mu.Unlock()
	isOld := func(w model.Work) bool { return time.Since(w.InterruptedAt) > recently }
	return slices.DeleteFunc(slices.Clone(s.interrupted), isOld)
}
