package notify

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// This file decides when a message is due. Warnings wait until the problems have been unchanged for the gather period,
// and until the minimum interval since the last message has passed. A critical problem is sent as soon as it is urgent,
// which means that it has itself lasted for about one gather period. So is its end; see [recoveryWatch].

const (
	// maxGatherPeriods limits the wait, in gather periods, if the problems keep changing.
	maxGatherPeriods = 6

	// runsPerGather is how often Run is called in one gather period.
	runsPerGather = 4

	// minResponseWait is how long a receiver may take before a message is abandoned for an urgent problem.
	minResponseWait = 5 * time.Second
)

var errPreempted = errors.New("the receiver had not responded when a critical problem became due")

// Interval returns how often [Notifier.Run] should be called.
func (n *Notifier) Interval() time.Duration {
	return min(n.settings.GatherPeriod/runsPerGather, n.longestDelay()/2, firstRetryDelay)
}

// Hears reports whether [Notifier.Observe] reacts to a kind of event.
func Hears(kind model.EventKind) bool {
	switch kind {
	case model.EventDrift, model.EventDrained, model.EventAdded, model.EventStop,
		model.EventSuspect, model.EventTrusted, model.EventProblem, model.EventResolved:
		return false
	}
	return true
}

// Observe tells the notifier of an event that may call for a message, and restarts the gather period. A
// [model.EventChange] starts a period, but does not restart one that is running. Observe does not block. Calling it is
// optional, because the notifier follows the list of problems by itself.
func (n *Notifier) Observe(kind model.EventKind) {
	if kind == model.EventChange {
		n.startGathering()
	} else if Hears(kind) {
		n.extendGathering()
	}
}

// startGathering starts a gather period, unless one is running.
func (n *Notifier) startGathering() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.firstChange.IsZero() {
		n.firstChange = time.Now()
		n.lastChange = n.firstChange
	}
}

// extendGathering starts a gather period, or restarts the one that is running.
func (n *Notifier) extendGathering() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.lastChange = time.Now()
	if n.firstChange.IsZero() {
		n.firstChange = n.lastChange
	}
}

// gatherListChanges starts a gather period if the list of problems has changed. A period that is already running is
// restarted only if the covered problems have changed. Any other change, such as a drain, can at most decide whether a
// problem is over, so it must not delay a message.
func (n *Notifier) gatherListChanges(list *model.ProblemList) {
	// The checksums are added up, so that the order of the problems does not matter.
	var covered uint64
	lostPeers := 0
	for _, p := range n.coverage.covered(list.Open, n.env.Policy) {
		covered += uint64(checksum(fmt.Sprint(p.Key(), p.Services, p.BelowQuorum, p.FailingOpen)))
		if p.Name == problem.PeerGone {
			lostPeers++
		}
	}
	// The note of the failover has usually just started a pause, which must not hold back its cause.
	if lostPeers > n.lostPeers {
		n.pausedUntil = time.Time{}
	}
	n.lostPeers = lostPeers

	n.mu.Lock()
	hasChanged := covered != n.coveredChecksum
	n.coveredChecksum = covered
	n.mu.Unlock()

	if hasChanged && n.peers != nil {
		n.peers.ping()
	}
	if hasChanged {
		n.extendGathering()
	} else if list.Version != n.listVersion {
		n.startGathering()
	}
	n.listVersion = list.Version
}

// isDue reports whether it is time for a message, even if nothing is urgent.
func (n *Notifier) isDue() bool {
	hasChanges := n.hasDueChanges()

	// After a failed delivery, only the backoff decides when the next attempt is made. Until then, a report merely asks
	// the peers to relay its changes.
	if n.retries.err != nil {
		needsRelay := hasChanges && n.peers != nil
		return needsRelay || !n.retries.isWaiting()
	}
	return hasChanges || n.isRefreshDue() || n.rejections.isDue()
}

// hasDueChanges reports whether something new has waited for both the gather period and the pause.
func (n *Notifier) hasDueChanges() bool {
	hasDueRelay, _ := n.relay.newlyDue()
	// The report for a probe includes all other changes, so it must cut short neither a gather period nor a pause.
	hasDueProbe := n.rejections.isProbeDue() && !n.isGathering()
	hasNews := n.hasGathered() || hasDueRelay || hasDueProbe
	return hasNews && !time.Now().Before(n.pausedUntil)
}

// isGathering reports whether a gather period was started since the last report.
func (n *Notifier) isGathering() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.firstChange.IsZero()
}

// hasGathered reports whether a gather period was started and is over.
func (n *Notifier) hasGathered() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.firstChange.IsZero() {
		return false
	}
	isQuiet := time.Since(n.lastChange) >= n.settings.GatherPeriod
	isOverdue := time.Since(n.firstChange) >= maxGatherPeriods*n.settings.GatherPeriod
	return isQuiet || isOverdue
}

// resetGathering ends the gather period, because a report is about to include all changes so far.
func (n *Notifier) resetGathering() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.firstChange = time.Time{}
}

// urgentAge returns how long a critical problem must have been open to be urgent. A short outage, as when a database
// switches over, should not page anyone, so the problem must last for about one gather period. One interval between
// runs is subtracted, so that the message leaves no later than the end of that period.
func (n *Notifier) urgentAge() time.Duration { return n.settings.GatherPeriod - n.Interval() }

// isUrgent reports whether a problem is critical and has lasted long enough to be sent without further delay.
func isUrgent(p problem.Problem, urgentAge time.Duration) bool {
	return p.Severity == problem.Critical && time.Since(p.Since) >= urgentAge
}

// urgentProblems returns the problems of a list that are urgent, whether or not they were reported.
func (n *Notifier) urgentProblems(list *model.ProblemList) (urgent []problem.Problem) {
	age := n.urgentAge()
	for _, p := range list.Open {
		if isUrgent(p, age) {
			urgent = append(urgent, p)
		}
	}
	return urgent
}

// hasNewUrgentProblem reports whether an urgent problem has not been in any report yet.
func (n *Notifier) hasNewUrgentProblem(list *model.ProblemList) bool {
	urgent := n.urgentProblems(list)
	if len(urgent) == 0 {
		return false
	}
	// Building a report that is never sent applies the same rules of coverage and responsibility as a real one.
	trial := n.newReport(list)
	n.addOpenProblems(trial, urgent)
	return slices.ContainsFunc(trial.urgent, func(next urgentKey) bool { return !n.attemptedUrgent[next] })
}

// criticalIDs returns the IDs of the critical problems in a list.
func criticalIDs(list *model.ProblemList) map[problemID]bool {
	ids := map[problemID]bool{}
	for _, p := range list.Open {
		if p.Severity == problem.Critical {
			for _, id := range idsOf(p) {
				ids[id] = true
			}
		}
	}
	return ids
}

// isPreempted reports whether a critical problem that began after a report was built has become urgent. It is safe to
// call from any goroutine.
func (n *Notifier) isPreempted(r *report) bool {
	list := n.problemList()
	if list == nil || r.holdsNews {
		return false
	}
	list = n.coverage.withoutIgnoredQuorums(list)
	isNew := func(p problem.Problem) bool { return isUrgent(p, r.urgentAge) && !r.critical[idOf(p.Key())] }
	for _, p := range n.coverage.covered(n.urgentProblems(list), n.env.Policy) {
		hasEscalated := isOutage(p) && isNew(escalationOf(p))
		if isNew(p) || hasEscalated {
			return true
		}
	}
	return false
}

// pollRecoveries updates the [recoveryWatch] during a delivery, and reports whether the end of a problem has settled.
func (n *Notifier) pollRecoveries() bool {
	list := n.problemList()
	if list == nil {
		return false
	}
	n.recoveries.observe(list)
	return n.recoveries.hasSettled(list)
}

// reschedule decides when the next message may follow a delivery.
func (n *Notifier) reschedule(d *delivery) {
	n.attemptedUrgent = map[urgentKey]bool{}
	for _, urgent := range d.report.urgent {
		n.attemptedUrgent[urgent] = true
	}
	if d.delivered {
		n.pausedUntil = time.Now().Add(n.settings.MinInterval)
	}

	hasFailed := d.failure != nil
	if hasFailed {
		n.retries.admitsNews = d.admitsNews
	}
	switch {
	case hasFailed && d.withheldCritical:
		n.retries.fail(d.failure, min(n.longestDelay(), maxCriticalRetryDelay))
	case hasFailed:
		n.retries.fail(d.failure, n.longestDelay())
	case !d.stoppedEarly:
		n.retries = backoff{}
	case len(d.changes) == 0:
		// Nothing is left to retry, so the next run can end the backoff.
		n.retries.expedite()
	}

	// A refresh that stopped early has not repeated all problems, so it stays due.
	if d.report.isRefresh && !d.stoppedEarly {
		n.scheduleRefresh()
	}
}

// longestDelay returns the limit of the backoff. It is at most the refresh interval, so that a receiver that has
// restarted gets the open problems as soon as a refresh would have brought them.
func (n *Notifier) longestDelay() time.Duration {
	if n.settings.RefreshInterval > 0 {
		return min(n.settings.RefreshInterval, maxRetryDelay)
	}
	return maxRetryDelay
}
