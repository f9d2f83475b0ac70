package control

import (
	"slices"

	"luavs/engine/model/history"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
