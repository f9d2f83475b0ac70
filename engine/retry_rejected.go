package engine

import (
	"slices"

	"luavs/engine/internal/rotation"
	"luavs/engine/journal"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// retryRejected tries once more to change services for which the kernel has rejected a change. It
// reads them first, because the kernel does not hold what was expected. If that fails too, each
// resync tries again, see applyReading.
func (l *loop) retryRejected(keys []ipvs.ServiceKey) {
	if len(keys) > 0 && l.readKeys(keys) {
		l.apply()
	}
}

// noteRejection records a rejected step with its service, and reports whether to log it.
func (l *loop) noteRejection(step plan.Step, err error) bool {
	s := l.services.find(step.Service.ServiceKey)
	isNews := s.reject(err.Error())
	if isNews {
		l.events.note(s, journal.Rejected, err.Error())
	}
	return isNews
}

// applySteps applies the steps of a plan: first those that add capacity, then those that remove it.
// If the kernel rejects a new server or a higher weight, the removals of healthy servers from that
// service are postponed until it accepts that.
func (l *loop) applySteps(steps []plan.Step, placed map[ipvs.ServiceKey]*rotation.Rotation) (r plan.ApplyResult) {
	firstRemoval := slices.IndexFunc(steps, plan.Step.RemovesCapacity)
	if firstRemoval < 0 {
		firstRemoval = len(steps)
	}
	r.Apply(l.table, steps[:firstRemoval])
	lacking := r.FailedAdditions()
	r.Deferred = map[ipvs.ServiceKey]bool{}
	r.Apply(l.table, slices.DeleteFunc(steps[firstRemoval:], func(s plan.Step) bool {
		if key := s.Service.ServiceKey; lacking[key] && placed[key].MustWait(s) {
			r.Deferred[key] = true
			return true
		}
		return false
	}))
	return r
}
