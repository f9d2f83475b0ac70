package engine

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/checkpath"
	"luavs/engine/internal/rotation"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// reconcile makes the kernel match the desired state of the services that changed.
func (l *loop) reconcile() {
	if l.reader.problem == "" && l.changes.needs(stepReconcile) {
		l.retryRejected(l.apply())
	}
	l.updatePins()
	for s := range l.changes.needing(stepReconcile) {
		l.noteReaction(s)
		l.finishDrains(s)
		l.reportDrained(s)
		l.sortDestinations(s)
		l.forgetIfRemoved(s)
	}
	l.changes.done(stepReconcile)
}

// apply makes the changed services match their desired state, and returns those for which the
// kernel has rejected a step.
func (l *loop) apply() (rejected []ipvs.ServiceKey) {
	var actual, desired ipvs.Table
	now := time.Now()
	placed := map[ipvs.ServiceKey]*rotation.Rotation{}
	for s := range l.changes.needing(stepReconcile) {
		if !s.isRead() {
			continue
		}
		r := l.place(s, now)
		if r.Entry == s.actual {
			if s.kernelError == "" {
				s.loggedError = "" // the rejected change is not desired any more
			}
			continue
		}
		if !l.saved.mayCreate(s.key()) {
			continue
		}
		placed[s.key()] = new(r)
		actual = append(actual, plan.TableOf(s.actual)...)
		desired = append(desired, plan.TableOf(r.Entry)...)
	}
	steps := plan.Plan(actual, desired)
	if len(steps) == 0 {
		return nil
	}
	r := l.applySteps(steps, placed)
	l.recordSteps(r)
	partial := r.Partial()
	for key, to := range placed {
		s := l.services.find(key)
		if accepted, isPartial := partial[key]; isPartial {
			s.acceptPart(accepted)
			rejected = append(rejected, key)
		} else {
			s.accept(to.Entry)
		}
		if s.actual != nil {
			l.takeOwnership(s)
		}
	}
	return rejected
}

// recordSteps logs the accepted and rejected steps, and records them with their services.
func (l *loop) recordSteps(r plan.ApplyResult) {
	changes, refusals := l.steps.Add(r, l.paths.ResyncInterval, l.noteRejection)
	l.counted.Changes += changes
	l.counted.Refusals += refusals
	accepted := map[ipvs.ServiceKey][]int{} // places in r.Steps, because a step is large
	for i, step := range r.Steps {
		key := step.Service.ServiceKey
		switch {
		case r.Errs[i] != nil && plan.IsInconclusive(r.Errs[i]):
			l.services.find(key).uncertain = true
		case r.Errs[i] == nil:
			accepted[key] = append(accepted[key], i)
		}
	}
	for key := range r.Deferred {
		l.services.find(key).kernelError += "; servers to be removed stay in rotation until the kernel accepts it"
	}
	now := time.Now()
	for _, key := range slices.SortedFunc(maps.Keys(accepted), ipvs.ServiceKey.Compare) {
		s, steps := l.services.find(key), r.StepsAt(accepted[key])
		s.hashOrder.Record(steps)
		l.events.noteSteps(s, steps, now)
		if !l.events.isObserved(model.EventChange, key) {
			delete(accepted, key)
		}
	}
	if len(accepted) == 0 {
		return
	}
	for _, key := range l.services.sequence {
		if places := accepted[key]; places != nil {
			l.events.record(event{kind: model.EventChange, service: l.services.declared[key], changes: plan.StepLines(r.StepsAt(places))})
		}
	}
}

// flush deletes the services of a loop that has ended.
func (l *loop) flush() {
	var actual ipvs.Table
	for _, s := range l.services.all() {
		actual = append(actual, plan.TableOf(s.actual)...)
	}
	l.paths.Declare(l.name, checkpath.PathRequests{})
	var r plan.ApplyResult
	r.Apply(l.kernel, plan.Plan(actual, nil))
	l.recordSteps(r)
	l.steps.Flush()
}
