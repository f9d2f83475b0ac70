package control

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The changes of all services go to the kernel together, and capacity is added before any is removed. A service with a
// rejected step is read and planned once more, and after that at each resync.

// reconcile makes the kernel match the desired state of the services that have changed, and then does what depends on
// the result. While the kernel cannot be read, it applies nothing.
func (l *loop) reconcile() {
	if l.reader.problem == "" && l.changes.needs(stepReconcile) {
		rejected := l.apply()
		l.retryRejected(rejected)
	}
	l.updatePins()
	for s := range l.changes.needing(stepReconcile) {
		l.recordReaction(s)
		s.finishDrains(l.ctx, l.config.work)
		l.reportDrained(s)
		l.sharedRuns(s).Publish()
		l.sortDestinations(s)
		l.forgetIfRemoved(s)
	}
	l.changes.done(stepReconcile)
}

// apply plans and applies the changes of all services together, and returns the services for which the kernel has
// rejected a step.
func (l *loop) apply() (rejected []ipvs.ServiceKey) {
	var actual, desired ipvs.Table
	now := time.Now()
	placed := map[ipvs.ServiceKey]*rotation.Rotation{}
	for s := range l.changes.needing(stepReconcile) {
		if !s.isManaged() {
			continue
		}
		placement := l.placeAndRecordStep(s, now)
		if placement.Entry == s.actual {
			if s.kernelError == "" {
				// A change that the kernel rejected earlier is no longer desired. The logged error is forgotten, so
				// that the next rejection is logged even if it has the same text.
				s.loggedError = ""
			}
			continue
		}
		// A service is only created once it is saved as ours; see [shared.isPersisted].
		if !l.shared.isPersisted(s.key()) {
			l.saved.awaitDisk(s.key())
			continue
		}
		placed[s.key()] = new(placement)
		actual = append(actual, plan.TableOf(s.actual)...)
		desired = append(desired, plan.TableOf(placement.Entry)...)
	}

	steps := plan.Plan(actual, desired)
	if len(steps) == 0 {
		return nil
	}
	result := l.applySteps(steps, placed)
	l.recordSteps(result)

	partial := result.Partial()
	for key, placement := range placed {
		s := l.services.find(key)
		if accepted, isPartial := partial[key]; isPartial {
			s.acceptPart(accepted)
			rejected = append(rejected, key)
		} else {
			isWritten := !plan.SameSettings(s.actual, placement.Entry)
			s.accept(placement.Entry)
			if isWritten {
				l.paces.restart(s, placement, now)
			}
		}
		if s.actual != nil {
			l.takeOwnership(s)
		}
	}
	return rejected
}

// recordSteps logs the accepted and rejected steps, and records them with their services.
func (l *loop) recordSteps(r plan.ApplyResult) {
	changes, refusals := l.steps.Add(r, l.paths.ResyncInterval, l.recordRejection)
	l.counters.Changes += changes
	l.counters.Refusals += refusals

	// This holds indexes into r.Steps, because a step is large.
	accepted := map[ipvs.ServiceKey][]int{}
	for i, step := range r.Steps {
		key := step.Service.ServiceKey
		switch {
		case r.Errs[i] == nil:
			accepted[key] = append(accepted[key], i)
		case plan.IsInconclusive(r.Errs[i]):
			l.services.find(key).doubt(step)
		}
	}
	for key := range r.Deferred {
		l.services.find(key).kernelError += "; servers to be removed stay in rotation until the kernel accepts it"
	}
	l.reportAccepted(r, accepted)
}

// reportAccepted passes the accepted steps of each service, given as indexes into r.Steps, to the event history and to
// the policy's handlers. The handlers get them in the order in which the policy declares the services.
func (l *loop) reportAccepted(r plan.ApplyResult, accepted map[ipvs.ServiceKey][]int) {
	now := time.Now()
	observed := map[ipvs.ServiceKey][]string{}
	for _, key := range slices.SortedFunc(maps.Keys(accepted), ipvs.ServiceKey.Compare) {
		s := l.services.find(key)
		steps := r.StepsAt(accepted[key])
		s.hashOrder.Record(steps)
		l.events.recordSteps(s, steps, now)
		if l.events.hasHandler(model.EventChange, key) {
			observed[key] = plan.StepLines(steps)
		}
	}
	if len(observed) == 0 {
		return
	}
	for s := range l.services.inOrder() {
		if lines, ok := observed[s.key()]; ok {
			l.events.record(event{kind: model.EventChange, service: s, changes: lines})
		}
	}
}

// flush deletes the services of a loop from the kernel. The loop must have stopped.
func (l *loop) flush() {
	var actual ipvs.Table
	for _, s := range l.services.all() {
		actual = append(actual, plan.TableOf(s.actual)...)
	}
	l.paths.Declare(l.name, datapath.PathRequests{})
	var r plan.ApplyResult
	r.Apply(l.kernel, plan.Plan(actual, nil))
	l.recordSteps(r)
	l.steps.Flush()
}

// retryRejected tries once more to change the services for which the kernel has rejected a change. It reads them first,
// because the kernel may not hold what was expected. If this attempt fails too, each resync tries again.
func (l *loop) retryRejected(keys []ipvs.ServiceKey) {
	if len(keys) == 0 {
		return
	}
	ok := l.reader.readKeys(keys)
	if ok {
		l.apply()
	}
}

// recordRejection records a rejected step with its service, and reports whether to log it.
func (l *loop) recordRejection(step plan.Step, err error) bool {
	s := l.services.find(step.Service.ServiceKey)
	isNew := s.reject(err.Error())
	if isNew {
		l.events.addToHistory(s, history.Rejected, err.Error())
	}
	return isNew
}

// applySteps applies the steps of a plan: first those that add capacity, then those that remove it.
// If the kernel rejects a new server or a higher weight, the removals of healthy servers from that
// service are postponed until it accepts that.
func (l *loop) applySteps(steps []plan.Step, placed map[ipvs.ServiceKey]*rotation.Rotation) plan.ApplyResult {
	firstRemoval := slices.IndexFunc(steps, plan.Step.RemovesCapacity)
	if firstRemoval < 0 {
		firstRemoval = len(steps)
	}
	var result plan.ApplyResult
	result.Apply(l.table, steps[:firstRemoval])

	lacksCapacity := result.FailedAdditions()
	result.Deferred = map[ipvs.ServiceKey]bool{}
	removals := make([]plan.Step, 0, len(steps)-firstRemoval)
	for _, step := range steps[firstRemoval:] {
		key := step.Service.ServiceKey
		if lacksCapacity[key] && placed[key].MustWait(step) {
			result.Deferred[key] = true
			continue
		}
		removals = append(removals, step)
	}
	result.Apply(l.table, removals)
	return result
}
