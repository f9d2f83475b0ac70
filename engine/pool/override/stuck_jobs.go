package override

import (
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// A server that is kept out raises no alert when it dies, so a job that waits for it without a timeout would hide that
// for ever.

// stuckTime is how long a job may keep a server out without a warning, unless it has given a longer time.
const stuckTime = time.Hour

// A hold is the time in which one run, together with its tasks and rolls, keeps a server out.
type hold struct {
	run         *model.Run
	since       time.Time
	isDismissed bool
}

// beginHold notes the run that has set an admin state, which may be nil.
func (sc *Service) beginHold(k Key, run *model.Run) {
	if run == nil {
		return
	}
	if sc.holds == nil {
		sc.holds = map[Key]*hold{}
	}
	sc.holds[k] = &hold{run: outermost(run), since: time.Now()}
}

// renewHold restarts the time if a run repeats its own admin state, which shows that it is not stuck.
func (sc *Service) renewHold(k Key, run *model.Run) {
	h := sc.holds[k]
	if h != nil && h.run == outermost(run) {
		sc.beginHold(k, run)
	}
}

// outermost returns the job or handler to which a run belongs, or nil for nil.
func outermost(run *model.Run) *model.Run {
	for run != nil && run.Parent != nil {
		run = run.Parent
	}
	return run
}

// stuckHold returns the hold of a record if that needs a warning, and otherwise nil.
func (sc *Service) stuckHold(r *Record) *hold {
	h := sc.holds[KeyOf(r)]
	if h == nil || h.isDismissed || !hasRun(r) {
		return nil
	}
	hasDuration := r.For > 0
	expected := r.Deadline + r.Grace + h.run.LongestTimeout()
	if !h.run.IsJob || hasDuration || time.Since(h.since) < max(stuckTime, expected) {
		return nil
	}
	return h
}

func (h *hold) problem(r *Record) problem.Problem {
	subject, state := "server", "out"
	if r.Server == AllServers {
		subject, state = "site", "closed"
	}
	p := leftOut(r, h.run.Title+" has kept it "+state+" for over an hour")
	p.Advice = "Check the " + subject + ". luavs jobs shows where the job waits: end it with --cancel, and give it a timeout. " +
		"If the wait is intended, run luavs jobs --dismiss, and give the drain a duration."
	return p
}
