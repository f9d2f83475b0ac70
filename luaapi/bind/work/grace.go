package work

import (
	"time"

	"luavs/engine/model"
)

// defaultGrace is how long runs may finish after a reload if the policy does not set reload_grace.
const defaultGrace = time.Hour

// grace returns how long the runs of this version may finish.
func (r *Registry) grace() time.Duration {
	if r.Grace == nil {
		return defaultGrace
	}
	return *r.Grace
}

// HasGrace reports whether any run may outlast a reload.
func (r *Registry) HasGrace() bool { return r.grace() > 0 }

// GraceOf returns how long the listed work with a name could finish after a reload.
func (r *Registry) GraceOf(name string) time.Duration {
	o := r.lock()
	defer o.unlock()
	for _, i := range o.named(name) {
		if i.registry.lacksGrace(i) {
			return 0
		}
	}
	return r.grace()
}

// lacksGrace reports whether an item is part of a run, but finishes only for a policy that sets reload_grace.
//
// A timer or a task that has outlived its job or handler may be an endless loop, or may count on being cancelled by code
// that the next version cannot reach. The state of a VIP is handled again by the next version, which must not have to
// wait for that.
func (r *Registry) lacksGrace(i *Item) bool {
	isCovered := r.Grace != nil && !r.hasDefaultScope
	if isCovered || i.run == nil {
		return false
	}
	isLeftOver := i.run.first != nil && !r.items[i.run.first]
	handlesVIP := i.caller.VIP != "" && !i.run.Origin.IsJob
	return isLeftOver || handlesVIP
}

// limitToDefault cancels such work in all old versions, whatever their own reload_grace.
func (o *owner) limitToDefault() {
	for _, old := range o.finishing() {
		old.hasDefaultScope = true
		old.reportSchedules(model.Interruption{Why: reloaded, Advice: useLoop}, func(creator Parent) bool {
			return creator.run == nil || old.lacksGrace(&Item{run: creator.run, caller: creator.caller})
		})
		old.cancelWithoutGrace()
	}
}

// cancelWithoutGrace cancels such work in a version that has been replaced.
func (r *Registry) cancelWithoutGrace() {
	if r.isReplaced && !r.isClosed {
		r.interruptWithoutGrace(model.Interruption{Why: reloaded, Advice: setGrace})
	}
}

func (r *Registry) interruptWithoutGrace(cause model.Interruption) {
	r.interrupt(cause, func(i *Item) bool { return !i.isInterrupted && r.lacksGrace(i) })
}
