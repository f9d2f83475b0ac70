package control

import (
	"iter"
	"slices"
)

// A step is a piece of work that a cycle of the loop may have to do for a service. Steps are bits, so a value can also
// be a set of steps.
type step uint8

const (
	// stepMembers updates the list of servers that belong to the service.
	stepMembers step = 1 << iota
	// stepAdminStates takes the servers that are drained or in maintenance out of rotation.
	stepAdminStates
	// stepDecide makes a new decision. It stays pending beyond the cycle while the policy function is still running.
	stepDecide
	// stepSave saves the state of the service.
	stepSave
	// stepReconcile makes the kernel's table match the decision.
	stepReconcile
	// stepView renews the view that other goroutines read.
	stepView
)

// A change says which aspect of a service has changed. Its value is the set of steps that have to follow.
type change step

const (
	// countersChanged is for figures that are only displayed.
	countersChanged = change(stepView)
	// progressChanged is for state that is only needed after a restart.
	progressChanged = change(stepSave)
	// rotationChanged is for what the kernel holds or should hold.
	rotationChanged = change(stepSave | stepReconcile | stepView)
	// inputChanged is for anything that a decision depends on.
	inputChanged = rotationChanged | change(stepDecide)
	// adminStatesChanged is for the drains and maintenance of servers.
	adminStatesChanged = rotationChanged | change(stepAdminStates)
	// listingChanged is for the servers that were added at run time or are listed by service discovery.
	listingChanged = change(stepMembers)
)

// changeQueue holds the services for which the current or the next cycle has work, in the order of their first change.
type changeQueue struct {
	services []*service
}

// pendingSteps are the steps that a service is waiting for.
type pendingSteps struct {
	steps step
	// queued is true while the service is in the changeQueue.
	queued bool
}

func (p *pendingSteps) has(s step) bool { return p.steps&s != 0 }

func (p *pendingSteps) clear(s step) { p.steps &^= s }

// add schedules the steps that follow from a change of a service. It is the only way to request them, and must be
// called after the change has been made.
func (q *changeQueue) add(s *service, c change) {
	s.pending.steps |= step(c)
	if s.pending.has(stepView) {
		s.cache.invalidate()
	}
	if !s.pending.queued {
		s.pending.queued = true
		q.services = append(q.services, s)
	}
}

// needing iterates over the services that wait for a step, including those that are added during the iteration.
func (q *changeQueue) needing(wanted step) iter.Seq[*service] {
	return func(yield func(*service) bool) {
		for i := 0; i < len(q.services); i++ {
			if s := q.services[i]; s.pending.has(wanted) && !yield(s) {
				return
			}
		}
	}
}

// needs reports whether any service waits for a step.
func (q *changeQueue) needs(wanted step) bool {
	return slices.ContainsFunc(q.services, func(s *service) bool { return s.pending.has(wanted) })
}

// done records that a step was taken for all services, and drops those that have no work left. A pending decision does
// not keep a service in the queue, because the service is added again when its policy function returns.
func (q *changeQueue) done(taken step) {
	q.services = slices.DeleteFunc(q.services, func(s *service) bool {
		s.pending.clear(taken)
		s.pending.queued = s.pending.has(^stepDecide)
		return !s.pending.queued
	})
}
