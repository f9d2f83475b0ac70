package engine

import (
	"iter"
	"slices"
)

// A step is something that a cycle may have to do for a service.
type step uint8

const (
	stepMembers   step = 1 << iota // find out which servers belong to it
	stepMarks                      // take its marked servers out of rotation
	stepDecide                     // it stays pending beyond the cycle while the policy function runs
	stepSave                       // save its state
	stepReconcile                  // make the kernel match
	stepView                       // renew the view that other goroutines read
)

// A change says what has changed of a service. Its value is the steps that have to follow.
type change step

const (
	countersChanged = change(stepView)                            // figures that are only shown
	progressChanged = change(stepSave)                            // state that only a restart needs
	rotationChanged = change(stepSave | stepReconcile | stepView) // what the kernel holds, or should hold
	inputChanged    = rotationChanged | change(stepDecide)        // what a decision depends on
	marksChanged    = rotationChanged | change(stepMarks)         // which servers are drained or in maintenance
	listingChanged  = change(stepMembers)                         // which servers were added or are listed
)

// changeQueue has the services for which the present or the next cycle has work.
type changeQueue struct {
	services []*service
}

// pendingSteps are the steps that a service waits for.
type pendingSteps struct {
	steps  step
	queued bool
}

func (p *pendingSteps) has(s step) bool { return p.steps&s != 0 }
func (p *pendingSteps) clear(s step)    { p.steps &^= s }

// add is the only way to say that a service has changed. Call it after the change.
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

// needing returns the services that wait for a step, including those that are added meanwhile.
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

// done records that a step was taken for all services.
func (q *changeQueue) done(taken step) {
	q.services = slices.DeleteFunc(q.services, func(s *service) bool {
		s.pending.clear(taken)
		s.pending.queued = s.pending.has(^stepDecide)
		return !s.pending.queued
	})
}
