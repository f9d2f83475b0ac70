package commands

import (
	"time"

	"luavs/engine/model"
)

// A server that is kept out raises no alert when it dies, so a job that waits for it without a timeout would hide that
// for ever. A long run alone is no sign of this, because a job may loop on purpose.

// stuckTime is how long a job that skips runs may keep a server out without a warning.
const stuckTime = time.Hour

// A hold is the time in which one run, together with its tasks and rolls, keeps a server out.
type hold struct {
	run         *model.Run
	since       time.Time
	isDismissed bool
}

// Jobs are the jobs of the policy that owns a service.
type Jobs interface {
	// IsBlocked reports whether a job has skipped a run for one that has been in progress since a time, or for longer.
	IsBlocked(id string, since time.Time) bool
}

// noteHold notes the run that has set a mark, which may be nil. A run that repeats the mark is not stuck, so that
// restarts the time.
func (sc *ServiceCommands) noteHold(k Key, run *model.Run) {
	if run == nil {
		return
	}
	for run.Parent != nil {
		run = run.Parent
	}
	if sc.holds == nil {
		sc.holds = map[Key]*hold{}
	}
	sc.holds[k] = &hold{run: run, since: time.Now()}
}

// stuckHold returns the hold of a record if that needs a warning, and otherwise nil.
func (sc *ServiceCommands) stuckHold(r *Record, jobs Jobs) *hold {
	h := sc.holds[KeyOf(r)]
	if h == nil || h.isDismissed || !hasRun(r) {
		return nil
	}
	if time.Since(h.since) < stuckTime || !jobs.IsBlocked(h.run.JobID, h.since) {
		return nil
	}
	return h
}

func (h *hold) problem() model.Problem {
	evidence := h.run.Title + " has kept it out for over an hour, and its later runs are skipped"
	p := model.NewProblem(model.ProblemServerLeftOut, evidence)
	p.Advice = "Check the server. luavs jobs shows where the job waits: end it with --cancel, and give it a timeout. " +
		"If the wait is intended, run luavs jobs --dismiss."
	return p
}
