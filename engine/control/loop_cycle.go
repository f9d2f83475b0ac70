package control

import (
	"iter"
	"slices"
	"time"

	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// Whatever wakes the loop notes which services have changed, and how. The cycle that follows takes the steps that
// those changes need, once for all of them.

// run runs the policy until the loop's context is cancelled, and returns when everything that it started has stopped.
func (l *loop) run() {
	resync := time.NewTicker(l.paths.ResyncInterval)
	defer resync.Stop()
	wake := time.NewTimer(0)
	defer wake.Stop()

	var lastFired time.Time
	for {
		select {
		case <-l.ctx.Done():
			// This is not deferred, because after a panic it would wait for ever, and hide the panic.
			l.shutDown()
			return
		case handle := <-l.messages:
			l.checkStall()
			handle()
		case <-l.monitors.Ready():
			l.checkStall()
			l.monitors.Collect()
		case <-l.monitors.Voted():
			l.checkStall()
			l.monitors.CollectVerdicts()
		case <-l.observing.traffic.Ready():
			l.checkStall()
			l.observing.takeSignals()
		case <-wake.C:
			l.checkStall()
		case now := <-resync.C:
			l.checkStall()
			l.resync(now)
		}
		// On a busy director, check results would often win the select and delay the messages.
		handled := 1 + l.handleWaiting()

		now := time.Now()
		if now.Sub(lastFired) >= batchInterval {
			fired := l.queue.FireDue(now)
			if fired {
				lastFired = now
				handled++
			}
		}
		l.shared.activity.Add(handled)
		l.runCycle()

		// Checks are started after the cycle, so that no change of the table waits for a backlog of them.
		nextFlush := l.monitors.Flush()
		if next := l.nextWake(lastFired, nextFlush); next.IsZero() {
			wake.Stop()
		} else {
			wake.Reset(time.Until(next))
		}
		yieldIfSlow(time.Since(now))
	}
}

// runCycle acts on all changes since it was last called. The package comment explains the order of its steps, which
// others rely on.
func (l *loop) runCycle() {
	l.readKernel()
	l.updateMembership()
	l.updateSharers()
	l.updateCommands()
	l.updateSharers() // A command may have added a server.
	for s := range l.changes.needing(stepReconcile) {
		l.resolveDoubts(s)
	}
	for s := range l.changes.needing(stepReconcile) {
		l.overrides.applyLastResortAdminStates(s)
		s.applyAdminStates()
		l.requestDecision(s)
		l.observing.chooseSuspects(s)
	}
	l.saveState()
	l.reconcile()
	l.advanceRemovals()
	// Reconciling can change the state again, for example by finishing a drain.
	l.saveState()
	l.followers.scheduleOutdated()
	l.renewViews()
	l.logOmitted()
	l.saved.persistOwnership()
	l.events.deliver()
	l.cycleDone()
}

// batchInterval is the minimum time between two rounds of timers, so that a loop with thousands of servers starts many
// checks each time that it wakes up. It delays a check by at most this much.
const batchInterval = 5 * time.Millisecond

// nextWake returns when the loop has to wake up without being called, or the zero time for never. That is immediately
// if the last cycle has left work. Otherwise it is at the next timer, though not within batchInterval of lastFired, or
// at nextFlush if that is earlier.
func (l *loop) nextWake(lastFired, nextFlush time.Time) time.Time {
	if l.reader.HasMore() || l.changes.needs(stepMembers|stepReconcile) {
		return time.Now()
	}
	nextTimer := l.queue.Next()
	if nextTimer.IsZero() {
		return nextFlush
	}
	nextTimer = schedule.Latest(nextTimer, lastFired.Add(batchInterval))
	return schedule.Earliest(nextFlush, nextTimer)
}

// resync does the periodic work, which catches whatever changes without an event.
func (l *loop) resync(now time.Time) {
	l.reader.StartResync()
	// The addresses of the host may have changed, so updatePins has to look at all services.
	l.pinnedFor = nil
	l.monitors.Refresh(now)
	l.observing.refresh(now)
	for _, s := range l.services.declared {
		l.overrides.retrySpared(s)
		// A server may have used up the time that it is given to start.
		l.applyRegistryHealth(s, now)
		for _, srv := range s.roster.Listed() {
			if s.isManaged() && srv.IsLateToJoin(now) {
				l.updateAndRequestDecision(srv, s, now)
			}
		}
	}
	// Another director may have got a pause or a resume.
	l.followPauses(now)
	l.retryDecisions()
	l.services.sweepViews()
}

// shutDown cancels everything that the loop has started, and waits for it.
func (l *loop) shutDown() {
	l.observing.traffic.Watch(nil)
	l.config.work.Close()
	l.saved.saveFinalState()
	l.jobs.Close()
	close(l.stopped)
	l.config.cancel()
	l.config.disconnect()
	l.tasks.Wait()
}

// checkStall detects whether the process has been suspended or starved of CPU time. The loop calls it before it handles
// anything, so that timeouts during a stall do not count as failures.
func (l *loop) checkStall() {
	now := time.Now()
	latest := l.stalls.Detect(now)
	if latest.Number != l.lastStall {
		l.lastStall = latest.Number
		l.handleStall(latest, now)
	}
}

// handleStall tells everything that depends on time that the process has stalled, or that the wall clock was set.
func (l *loop) handleStall(s stall.Stall, now time.Time) {
	l.monitors.Stalled(s, now)
	l.windows.Update(now)
	if s.ClockShift != 0 {
		l.jobs.ClockSet(now)
	}
}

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
