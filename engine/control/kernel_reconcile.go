package control

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/control/mirror"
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
	if l.reader.Problem == "" && l.changes.needs(stepReconcile) {
		rejected := l.writer.apply()
		l.writer.retryRejected(rejected)
	}
	l.updatePins()
	for s := range l.changes.needing(stepReconcile) {
		l.recordReaction(s)
		s.finishDrains(l.ctx, l.config.work)
		l.reportDrained(s)
		l.overrides.sharedRuns(s).Publish()
		l.sortDestinations(s)
		l.forgetIfRemoved(s)
	}
	l.changes.done(stepReconcile)
}

// A kernelWriter changes the entries of a loop's services, and records with each service what the kernel made of that.
type kernelWriter struct {
	env      *serviceEnv
	services *serviceSet
	table    *mirror.Table
	reader   *mirror.Reader
	paces    *paces
	shared   *shared
	saved    *savedState
	counters *model.PolicyCounters
	// resyncInterval is how soon a rejected step is tried again.
	resyncInterval time.Duration

	steps plan.StepLog
}

// newWriter returns the writer of the loop's services.
func (l *loop) newWriter() kernelWriter {
	return kernelWriter{
		env: &l.serviceEnv, services: &l.services, table: &l.table, reader: &l.reader, paces: &l.paces,
		shared: l.shared, saved: &l.saved, counters: &l.counters, resyncInterval: l.paths.ResyncInterval,
		steps: plan.StepLog{Log: l.log},
	}
}

// apply plans and applies the changes of all services together, and returns the services for which the kernel has
// rejected a step.
func (w *kernelWriter) apply() (rejected []ipvs.ServiceKey) {
	var actual, desired ipvs.Table
	now := time.Now()
	placed := map[ipvs.ServiceKey]*rotation.Rotation{}
	for s := range w.env.changes.needing(stepReconcile) {
		if !s.isManaged() {
			continue
		}
		placement := w.placeAndRecordStep(s, now)
		if placement.Entry == s.entry.Actual {
			s.entry.Keep()
			continue
		}
		// A service is only created once it is saved as ours; see [shared.isPersisted].
		if !w.shared.isPersisted(s.key()) {
			w.saved.awaitDisk(s.key())
			continue
		}
		placed[s.key()] = new(placement)
		actual = append(actual, plan.TableOf(s.entry.Actual)...)
		desired = append(desired, plan.TableOf(placement.Entry)...)
	}

	steps := plan.Plan(actual, desired)
	if len(steps) == 0 {
		return nil
	}
	result := w.table.ApplySteps(steps, placed)
	w.recordSteps(result)

	partial := result.Partial()
	for key, placement := range placed {
		s := w.services.find(key)
		if accepted, isPartial := partial[key]; isPartial {
			s.entry.AcceptPart(accepted)
			rejected = append(rejected, key)
		} else {
			isWritten := !plan.SameSettings(s.entry.Actual, placement.Entry)
			s.entry.Accept(placement.Entry)
			if isWritten {
				w.paces.restart(s, placement, now)
			}
		}
		if s.entry.Actual != nil {
			w.shared.takeOwnership(s)
		}
	}
	return rejected
}

// placeAndRecordStep is like [service.placement], but also records the step of max_change, and lets new weights wait.
// Use it when the result will be applied.
func (w *kernelWriter) placeAndRecordStep(s *service, now time.Time) rotation.Rotation {
	facts := s.placementFacts(now)
	facts.WrittenAt = w.paces.writtenAt(s)
	r := rotation.Apply(rotation.Place, facts, rotation.Rotation{Members: s.members})
	s.recordChangeStep(r.Step)
	w.paces.await(s, r.WeightsDue)
	return r
}

// retryRejected tries once more to change the services for which the kernel has rejected a change. It reads them first,
// because the kernel may not hold what was expected. If this attempt fails too, each resync tries again.
func (w *kernelWriter) retryRejected(keys []ipvs.ServiceKey) {
	if len(keys) == 0 {
		return
	}
	ok := w.reader.Read(keys)
	if ok {
		w.apply()
	}
}

// recordSteps logs the accepted and rejected steps, and records them with their services.
func (w *kernelWriter) recordSteps(r plan.ApplyResult) {
	changes, refusals := w.steps.Add(r, w.resyncInterval, w.recordRejection)
	w.counters.Changes += changes
	w.counters.Refusals += refusals

	// This holds indexes into r.Steps, because a step is large.
	accepted := map[ipvs.ServiceKey][]int{}
	for i, step := range r.Steps {
		key := step.Service.ServiceKey
		switch {
		case r.Errs[i] == nil:
			accepted[key] = append(accepted[key], i)
		case plan.IsInconclusive(r.Errs[i]):
			w.services.find(key).entry.Doubt(step)
		}
	}
	for key := range r.Deferred {
		w.services.find(key).entry.Error += "; servers to be removed stay in rotation until the kernel accepts it"
	}
	w.reportAccepted(r, accepted)
}

// recordRejection records a rejected step with its service, and reports whether to log it.
func (w *kernelWriter) recordRejection(step plan.Step, err error) bool {
	s := w.services.find(step.Service.ServiceKey)
	isNew := s.entry.Reject(err.Error())
	if isNew {
		w.env.events.addToHistory(s, history.Rejected, err.Error())
	}
	return isNew
}

// reportAccepted passes the accepted steps of each service, given as indexes into r.Steps, to the event history and to
// the policy's handlers. The handlers get them in the order in which the policy declares the services.
func (w *kernelWriter) reportAccepted(r plan.ApplyResult, accepted map[ipvs.ServiceKey][]int) {
	now := time.Now()
	observed := map[ipvs.ServiceKey][]string{}
	for _, key := range slices.SortedFunc(maps.Keys(accepted), ipvs.ServiceKey.Compare) {
		s := w.services.find(key)
		steps := r.StepsAt(accepted[key])
		s.entry.HashOrder.Record(steps)
		w.env.events.recordSteps(s, steps, now)
		if w.env.events.hasHandler(model.EventChange, key) {
			observed[key] = plan.StepLines(steps)
		}
	}
	if len(observed) == 0 {
		return
	}
	for s := range w.services.inOrder() {
		if lines, ok := observed[s.key()]; ok {
			w.env.events.record(event{kind: model.EventChange, service: s, changes: lines})
		}
	}
}

// flush deletes the services of a loop from the kernel. The loop must have stopped.
func (w *kernelWriter) flush() {
	var actual ipvs.Table
	for _, s := range w.services.all() {
		actual = append(actual, plan.TableOf(s.entry.Actual)...)
	}
	var r plan.ApplyResult
	r.Apply(w.table.Raw, plan.Plan(actual, nil))
	w.recordSteps(r)
	w.steps.Flush()
}
