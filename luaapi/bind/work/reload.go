package work

import (
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/luaapi/lua/vm"
)

// MaxOldVersions is how many replaced versions of a policy may be finishing runs. Each keeps its Lua VM in memory.
const MaxOldVersions = 16

// A retirement is the state of a version on its way from active to closed.
type retirement struct {
	// isCancelling is true if an operator wants the next reload to cancel all work.
	isCancelling bool

	// A replaced version begins nothing new. In a closed one, all work has been cancelled, and lost lists it.
	isReplaced, isClosed bool
	lost                 []model.Work

	// hasDefaultScope is true if reload_grace is not set in this version or a later one; see [Registry.lacksGrace].
	hasDefaultScope bool
	// droppedVIPs are those whose events the reload has given up for that reason.
	droppedVIPs []string

	// These are set if the version may finish its runs after it was replaced.
	granted  time.Duration
	finishBy time.Time
	deadline *time.Timer
	finished chan struct{}
}

const (
	reloaded = "the policy was reloaded or removed"
	stopped  = "LuaVS was stopped"
	setGrace = `limits { reload_grace = "10m" } lets such work finish`
)

// byOperator is the interruption that an operator has asked for. It has no advice, and so leads to no warning.
var byOperator = model.Interruption{Why: reloaded}

// Replace implements [model.LastingWork]. The version with less grace decides, because the code of either may rely on
// the cancellation.
func (r *Registry) Replace(list model.WorkList) (isFinishing bool) {
	o := r.lock()
	defer o.unlock()
	r.isReplaced = true
	next, hasSuccessor := list.(*Registry)
	if !hasSuccessor || r.isCancelling {
		o.closeAll(byOperator)
		return false
	}
	grace := min(r.grace(), next.grace())
	if grace == 0 || r.isClosed {
		advice := setGrace
		if next.HasGrace() {
			advice = "reload_grace applies from the next reload on"
		}
		o.closeAll(model.Interruption{Why: reloaded, Advice: advice})
		return false
	}

	o.admit(next)
	withoutGrace := model.Interruption{Why: reloaded, Advice: "reload_grace does not keep set-up code"}
	r.interrupt(withoutGrace, func(i *Item) bool { return i.run == nil })
	if r.Grace == nil || next.Grace == nil {
		r.droppedVIPs = o.dropVIPLanes()
		o.limitToDefault()
	}
	o.passOnEvents()
	r.beginGrace(grace)
	for _, old := range o.finishing() {
		old.closeIfFinished()
	}
	o.limitOldVersions()
	return !r.isClosed
}

// admit makes a version the active one. Its only work so far is the timers that it has declared.
func (o *owner) admit(next *Registry) {
	own := next.lock()
	defer own.unlock()
	for _, item := range own.find((*Item).isListed) {
		o.assignNumber(item)
	}
	o.versions = append(o.versions, next)
	next.owner.Store(o)
}

func (r *Registry) beginGrace(grace time.Duration) {
	r.granted = grace
	r.finishBy = time.Now().Add(grace)
	r.finished = make(chan struct{})
	r.deadline = time.AfterFunc(grace, func() {
		defer r.lock().unlock()
		r.close(r.graceExceeded())
	})
}

func (r *Registry) graceExceeded() model.Interruption {
	return model.Interruption{
		Why:          "it needed more than " + textfmt.ShortDuration(r.granted) + " after a reload",
		Advice:       "raise reload_grace",
		ExceedsLimit: true,
	}
}

// finishing returns the old versions that have runs to finish, the oldest first.
func (o *owner) finishing() []*Registry {
	return slices.DeleteFunc(slices.Clone(o.versions), func(r *Registry) bool { return !r.isReplaced || r.isClosed })
}

func (o *owner) limitOldVersions() {
	if old := o.finishing(); len(old) > MaxOldVersions {
		old[0].close(model.Interruption{
			Why:          fmt.Sprintf("reload_grace keeps at most %d old versions of a policy", MaxOldVersions),
			Advice:       "reload less often, or let its work end sooner",
			ExceedsLimit: true,
		})
	}
}

// hasRuns reports whether waiting until a deadline could let part of a run finish.
func (r *Registry) hasRuns(deadline time.Time) bool {
	for i := range r.items {
		if i.run != nil && !i.isInterrupted && !r.lacksGrace(i) && i.work.Due.Before(deadline) {
			return true
		}
	}
	return false
}

// closeIfFinished closes a replaced version that has nothing left to wait for.
func (r *Registry) closeIfFinished() {
	if r.isReplaced && !r.isClosed && !r.hasRuns(r.finishBy) {
		r.close(r.graceExceeded())
	}
	r.leaveIfEmpty()
}

// leaveIfEmpty drops the owner's reference to a closed version, so that its memory is freed.
func (r *Registry) leaveIfEmpty() {
	o := r.owner.Load()
	if r.isClosed && len(r.items) == 0 && r != o.active() {
		o.versions = slices.DeleteFunc(o.versions, func(version *Registry) bool { return version == r })
	}
}

func (o *owner) closeAll(cause model.Interruption) {
	for _, version := range slices.Clone(o.versions) {
		version.close(cause)
	}
}

func (r *Registry) close(cause model.Interruption) {
	if r.isClosed {
		return
	}
	r.isClosed = true
	r.reportSchedules(cause, func(Parent) bool { return true })
	r.lost = r.interrupt(cause, func(*Item) bool { return true })
	if r.deadline != nil {
		r.deadline.Stop()
		close(r.finished)
	}
	r.leaveIfEmpty()
}

// interrupt reports and cancels the matching work of this version, and returns what operators could see of it.
func (r *Registry) interrupt(cause model.Interruption, matches func(*Item) bool) []model.Work {
	items := r.owner.Load().find(func(i *Item) bool { return i.registry == r && matches(i) })
	for _, item := range items {
		item.work.Origin = r.originOfLoss(item.run, item.oneOff)
	}
	lost := describe(items)
	for i := range lost {
		lost[i].FinishBy = time.Time{}
	}
	if r.supervisor != nil {
		r.supervisor.Interrupted(lost, cause)
	}
	for _, item := range items {
		item.interrupt(cause.Why)
	}
	return lost
}

func (i *Item) interrupt(why string) {
	i.abort(why)
	i.isInterrupted = true
	if i.work.Pending {
		i.remove()
	} else if i.cancel != nil {
		i.cancel(vm.ErrClosed)
	}
}

// IsReplaced reports whether a reload has replaced or removed this version.
func (r *Registry) IsReplaced() bool {
	defer r.lock().unlock()
	return r.isReplaced
}

// Versions returns the handlers of the versions that run side by side with this one. The active version comes last.
func (r *Registry) Versions() (all []Handlers) {
	o := r.lock()
	defer o.unlock()
	for _, version := range o.versions {
		all = append(all, version.Handlers)
	}
	return all
}

// Finishing reports whether this version is replaced and has runs to finish. If so, the channel is closed when they
// have ended or been cancelled.
func (r *Registry) Finishing() (finished <-chan struct{}, isFinishing bool) {
	defer r.lock().unlock()
	return r.finished, r.isReplaced && !r.isClosed
}

// CancelOldRuns cancels the runs of all replaced versions for an operator.
func (r *Registry) CancelOldRuns() {
	o := r.lock()
	defer o.unlock()
	for _, old := range o.finishing() {
		old.close(byOperator)
	}
}

// CancelOldJobs cancels the runs that replaced versions have of the jobs with some IDs.
func (r *Registry) CancelOldJobs(ids []string) {
	o := r.lock()
	defer o.unlock()
	cause := model.Interruption{
		Why:    "a reload has removed its job",
		Advice: "a running job survives an edit that keeps its name or its function",
	}
	for _, old := range o.finishing() {
		old.interrupt(cause, func(i *Item) bool {
			return !i.isInterrupted && i.run != nil && i.run.Origin.IsJob && slices.Contains(ids, i.run.Origin.ID)
		})
		old.closeIfFinished()
	}
}

// CancelAtReload makes the reload that is about to happen cancel all work for an operator.
func (r *Registry) CancelAtReload() {
	defer r.lock().unlock()
	r.isCancelling = true
}
