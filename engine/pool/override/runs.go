package override

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// A drain, a maintenance or a closure knows the run that has set it. Its record names the run and is saved, whereas the
// run itself is only in memory. A record without its run therefore means that a crash or a stop has ended that run.

// Attribute makes a run responsible for the admin state that it has just set, in place of the record before. Both may
// be nil. A run that only repeats an admin state does not become responsible, unless an earlier one has left that with
// a warning.
func (sc *Service) Attribute(k Key, before *Record, caller *model.Run) {
	r := sc.Get(k)
	run := cmp.Or(sc.rollOf(k), caller)
	if r == nil || run == nil {
		return
	}
	if r == before && before.Run.Warning == "" {
		sc.renewHold(k, caller)
		return
	}
	sc.beginHold(k, caller)
	if before == nil {
		sc.setRun(*r, run, "")
		return
	}
	if run.Kind == model.RunRepair && sc.runs[k] != run {
		// An interruption of the repair must not release a server that was out before.
		run = run.Parent
	}
	sc.setRun(*r, run, before.Run.Warning)
}

// OtherHolder names who has set an existing admin state and may still be at work under it, unless that is the caller:
// another job or handler that is running, or the policy on another director. The caller may be nil, and signs its admin
// states with by.
func (sc *Service) OtherHolder(k Key, caller *model.Run, by string) string {
	r, holder := sc.Get(k), outermost(sc.runs[k])
	switch {
	case r == nil:
		return ""
	case r.By != by && r.By != "":
		return r.By
	case hasRun(r) && holder != nil && holder != outermost(caller):
		return holder.Title
	}
	return ""
}

// setRun stores a record with the run that is responsible for it, which may be nil.
func (sc *Service) setRun(r Record, run *model.Run, warning string) {
	k := KeyOf(&r)
	r.Run = model.RunRecord{Warning: warning}
	if run != nil {
		r.Run.Title, r.Run.Kind = run.Title, run.Kind
		sc.watchRun(k, run)
	}
	sc.set(k, &r)
}

func (sc *Service) watchRun(k Key, run *model.Run) {
	if sc.runs[k] == run {
		return
	}
	if sc.runs == nil {
		sc.runs = map[Key]*model.Run{}
	}
	sc.runs[k] = run
	run.AfterEnd(func() { sc.store.OnRunEnd(sc.service) })
}

// An Unfinished is the admin state of a repair, a roll or a wait that the loop has to end or amend.
type Unfinished struct {
	*Record
	// End is nil if the run was lost with an earlier process.
	End *model.RunEnd
}

// SettleRuns updates the admin states whose runs have ended, and reports whether that has changed a record. It changes
// no server, and returns the admin states for which that is necessary.
func (sc *Service) SettleRuns() (unfinished []Unfinished, hasChanged bool) {
	maps.DeleteFunc(sc.runs, func(k Key, _ *model.Run) bool { return !hasRun(sc.Get(k)) })
	maps.DeleteFunc(sc.holds, func(k Key, _ *hold) bool { return sc.runs[k] == nil })
	for i, before := range sc.records {
		if !hasRun(before) {
			continue
		}
		if u := sc.settleRun(KeyOf(before)); u != nil {
			unfinished = append(unfinished, *u)
		}
		hasChanged = hasChanged || sc.records[i] != before
	}
	return unfinished, hasChanged
}

func hasRun(r *Record) bool { return isActive(r) && r.Run.Title != "" }

func (sc *Service) settleRun(k Key) *Unfinished {
	r, run := sc.Get(k), sc.runs[k]
	if run == nil {
		if slices.Contains([]model.RunKind{model.RunRepair, model.RunRoll, model.RunWait}, r.Run.Kind) {
			return &Unfinished{Record: r}
		}
		sc.warn(*r, "LuaVS exited unexpectedly")
		return nil
	}
	switch end := run.Ended(); {
	case end == nil:
	case end.Failure == "" && run.Parent != nil:
		sc.setRun(*r, run.Parent, r.Run.Warning)
		return sc.settleRun(k)
	case end.Failure == "":
		sc.setRun(*r, nil, "")
	case run.Kind == model.RunRoll, run.Kind == model.RunWait, run.Kind == model.RunRepair && end.IsInterrupted:
		return &Unfinished{Record: r, End: end}
	default:
		sc.warn(*r, end.Failure)
	}
	return nil
}

func (sc *Service) warn(r Record, failure string) {
	warning := r.Run.Title + " did not finish: " + textfmt.OneLine(server.Truncate(failure))
	sc.setRun(r, nil, warning)
}

// Warnings returns a problem for each admin state that an unfinished run has left behind, or that a stuck job holds.
// The receiver may be nil.
func (sc *Service) Warnings() (all []problem.Problem) {
	if sc == nil {
		return nil
	}
	for _, r := range sc.records {
		switch stuck := sc.stuckHold(r); {
		case stuck != nil:
			all = append(all, stuck.problem(r))
		case hasWarning(r):
			all = append(all, leftOut(r, r.Run.Warning))
		}
	}
	return all
}

// leftOut returns the warning about an admin state. Its subject is the server, or the virtual server if the admin state
// is a closure.
func leftOut(r *Record, evidence string) problem.Problem {
	p := problem.New(problem.ServerLeftOut, evidence).About(string(r.Owner))
	if r.Server != AllServers {
		p.Addr = r.Server.String()
		return p
	}
	p.Effect = "left closed"
	p.Advice = "Check the site, and then run luavs reopen. To keep it closed without this warning, run luavs jobs --dismiss."
	return p
}

func hasWarning(r *Record) bool { return isActive(r) && r.Run.Warning != "" }

// Dismiss ends the problems of [Service.Warnings], and describes them. The admin states stay.
func (sc *Service) Dismiss() (dismissed []string) {
	for _, p := range sc.Warnings() {
		dismissed = append(dismissed, dismissalOf(p))
	}
	for _, r := range sc.records {
		if stuck := sc.stuckHold(r); stuck != nil {
			stuck.isDismissed = true
		}
		if hasWarning(r) {
			quiet := *r
			quiet.Run.Warning = ""
			sc.set(KeyOf(r), &quiet)
		}
	}
	return dismissed
}

// dismissalOf says what remains when a warning of [leftOut] is dismissed.
func dismissalOf(p problem.Problem) string {
	if p.Addr == "" {
		return "it stays closed; " + p.Evidence
	}
	return p.Addr + " stays out of rotation; " + p.Evidence
}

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
