package notify

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// runsPerGather is how often Run is called in one gather period.
const runsPerGather = 4

// schedule is the stage that decides whether a report is due. Warnings wait until the problems have been unchanged for
// the gather period, and until the minimum interval since the last message has passed. A critical problem is sent as
// soon as it is urgent, which means that it has itself lasted for about one gather period. So is its end; see
// [recoveryWatch].
func (n *Notifier) schedule(list *model.ProblemList) (isDue bool) {
	n.recoveries.observe(list)
	if n.hasDueChanges() {
		n.retries.admitNews()
	}
	if n.hasUrgentNews(list) {
		n.retries.expedite()
		return true
	}
	return n.isDue()
}

// hasUrgentNews reports whether something must be sent now, even during a gather period or a backoff: the start or the
// settled end of a critical problem, or such a message that has already waited for another director.
func (n *Notifier) hasUrgentNews(list *model.ProblemList) bool {
	_, hasUrgentRelay := n.relay.newlyDue()
	hasWaitedEnough := hasUrgentRelay || n.offline.hasDecided()
	return hasWaitedEnough || n.hasNewUrgentProblem(list) || n.recoveries.hasSettled(list)
}

// Interval returns how often [Notifier.Run] should be called.
func (n *Notifier) Interval() time.Duration {
	return min(n.settings.GatherPeriod/runsPerGather, n.longestDelay()/2, firstRetryDelay)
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
	hasDueProbe := n.rejections.isProbeDue() && !n.gathering.hasStarted()
	hasNews := n.gathering.isOver(n.settings.GatherPeriod) || hasDueRelay || hasDueProbe
	return hasNews && !time.Now().Before(n.nextMessageAt)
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
	n.addOpenProblems(trial, urgent, list.Notified)
	return slices.ContainsFunc(trial.urgent, func(next urgentKey) bool { return !n.attemptedUrgent[next] })
}
