package joblog

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
)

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
