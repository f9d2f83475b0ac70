package vrrp

import (
	"slices"

	"luavs/engine/model/history"
)

// A masterRepeat decides when a director that has stayed master gets the event master again. A handler of unfit, or of
// backup for a deleted spec, may have stopped what the handler of master has started. Without such a handler there is
// no repeat, so that a short outage does not run the scripts of a takeover.
type masterRepeat struct {
	isOwed bool

	// awaitsFit is true if a handler has seen unfit, and fit has not followed yet.
	awaitsFit bool

	// withdrawn has the deleted specs whose handlers may still be running. They run concurrently with those of this
	// spec, and must not have the last word.
	withdrawn []Spec

	limit repeatLimit

	// hasGivenUp is true from a repeat that the limit has refused until the next master.
	hasGivenUp bool
}

// noteEvent takes an event of a spec. Call it before the policy gets the event, whose handlers would end a quiet time.
func (r *masterRepeat) noteEvent(spec Spec, kind history.Kind) {
	switch kind {
	case history.Unfit:
		r.awaitsFit = spec.hasHandler(Unfit)
		r.limit.noteUnfit(spec)
	case history.Fit:
		r.isOwed = r.isOwed || r.awaitsFit
		r.awaitsFit = false
		r.limit.noteFit()
	case history.Master:
		r.dropHandled()
		r.isOwed = len(r.withdrawn) > 0
		r.hasGivenUp = false
	}
}

// noteWithdrawn takes the specs that a reload has deleted. Only those of the given policies count.
func (r *masterRepeat) noteWithdrawn(all []Spec, policies ...string) {
	for _, spec := range all {
		if slices.Contains(policies, spec.Policy) && spec.hasHandler(Backup) {
			r.isOwed = true
			r.limit.reset()
			r.withdrawn = append(r.withdrawn, spec)
		}
	}
}

// isWithheld reports whether the limit has refused a repeat, or delays one. A worker may be stopped in either case.
func (r *masterRepeat) isWithheld() bool {
	isDelayed := r.isOwed && r.limit.hasOneLeft()
	return r.hasGivenUp || isDelayed
}

// resume restarts the count at an operator's command, and makes up for a withheld repeat.
func (r *masterRepeat) resume() {
	r.limit.reset()
	r.isOwed = r.isOwed || r.hasGivenUp
}

func (r *masterRepeat) dropHandled() {
	r.withdrawn = slices.DeleteFunc(r.withdrawn, func(s Spec) bool { return !s.isHandling() })
}

// isDue also consults the status, because a worker that is restarted raises no fit.
func (r *masterRepeat) isDue(now Status) bool {
	staysStopped := r.awaitsFit && !now.Fit
	mustWait := len(r.withdrawn) > 0 || r.limit.mustWait()
	return r.isOwed && !staysStopped && !mustWait
}

// raise repeats master, or gives up if the limit is reached.
func (r *masterRepeat) raise(spec Spec) {
	r.isOwed = false
	r.hasGivenUp = r.limit.isReached()
	if r.hasGivenUp || spec.RepeatMaster == nil {
		return
	}
	// Without a handler, a repeat cannot cause an outage, and nobody would miss it.
	if spec.hasHandler(Master) {
		r.limit.count++
	}
	spec.RepeatMaster()
}

func (s Spec) isHandling() bool { return s.IsHandling != nil && s.IsHandling() }

func (s Spec) hasHandler(event string) bool { return s.Handles != nil && s.Handles(event) }

// repeatMasters raises the repeats that are due for a policy. The state has not changed, so no watcher is told.
func (s *Set) repeatMasters(policy string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, d := range s.declared {
		if d.Spec.Policy != policy {
			continue
		}
		// The report alone would include a director that does not know yet whether it may keep its VIPs.
		isMaster := d.lastState.Kind == history.Master && s.reported[name].State == Master
		for spec, repeat := range d.listeners() {
			repeat.dropHandled()
			repeat.limit.noteHandlers(spec)
			if isMaster && repeat.isDue(s.reported[name]) {
				repeat.raise(spec)
			}
			isSettled := s.reported[name].Fit && !repeat.awaitsFit && !repeat.isOwed
			if isMaster && isSettled && spec.RunPostponed != nil {
				spec.RunPostponed()
			}
		}
	}
}
