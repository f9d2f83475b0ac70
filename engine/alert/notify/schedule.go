package notify

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store/identity"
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
	return hasChanges || n.isRefreshDue() || hasCome(n.resends.rejectedAt)
}

// hasDueChanges reports whether something new has waited for both the gather period and the pause.
func (n *Notifier) hasDueChanges() bool {
	hasDueRelay, _ := n.relay.newlyDue()
	// The report for a probe includes all other changes, so it must cut short neither a gather period nor a pause.
	hasDueProbe := hasCome(n.resends.probesAt) && !n.gathering.hasStarted()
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

// settleTime is how long a critical problem must have been over before its end is urgent.
const settleTime = 30 * time.Second

// A recoveryWatch has the critical problems that the receiver knows of, and notices when one has ended for good. That
// must not wait for the pause: while the alert is open, the next outage would look like the last one, and send nothing.
type recoveryWatch map[problemID]watchedProblem

type watchedProblem struct {
	reportedProblem

	// lastSeen is when the problem was last as bad as the receiver believes.
	lastSeen time.Time
}

// after returns the watch for the critical problems that a report leaves open.
func (w recoveryWatch) after(r *report) recoveryWatch {
	next := recoveryWatch{}
	for _, t := range r.trackers() {
		for id, reported := range t.after {
			if reported.Severity != critical {
				continue
			}
			// An end that the report has not accepted starts over, or it would cause a report at every run.
			lastSeen := w[id].lastSeen
			if time.Since(lastSeen) >= settleTime {
				lastSeen = time.Now()
			}
			next[id] = watchedProblem{reportedProblem: reported, lastSeen: lastSeen}
		}
	}
	return next
}

// observe notes which problems persist. An outage of which only a lost quorum is left does not, so that a report
// records this, and the next outage is an escalation.
func (w recoveryWatch) observe(list *model.ProblemList) {
	for _, p := range list.Open {
		if p.Severity != problem.Critical {
			continue
		}
		for _, id := range idsOf(p) {
			watched, isWatched := w[id]
			hasImproved := p.BelowQuorum && !watched.WasBelowQuorum
			if isWatched && !hasImproved {
				watched.lastSeen = time.Now()
				w[id] = watched
			}
		}
	}
}

// hasSettled reports whether a problem has been over for settleTime, and no flapping server is about to bring it back.
func (w recoveryWatch) hasSettled(list *model.ProblemList) bool {
	var absent []problemID
	for id, watched := range w {
		if time.Since(watched.lastSeen) >= settleTime && !hasFlappingServer(list, watched.Service) {
			absent = append(absent, id)
		}
	}
	if len(absent) == 0 {
		return false
	}
	resolver := newResolver(list)
	return slices.ContainsFunc(absent, func(id problemID) bool { return !resolver.isUndecided(id, w[id].Alert) })
}

func hasFlappingServer(list *model.ProblemList, service string) bool {
	return slices.ContainsFunc(list.Open, func(p problem.Problem) bool {
		return p.Name == problem.ServerFlapping && p.ServiceName == service
	})
}

// A long refresh interval keeps its schedule across reloads and restarts. Otherwise each of those would repeat all open
// problems to a pager. A short one begins with a refresh instead, which saves a write every few seconds.

// longRefresh is the interval above which the time of the last refresh is saved.
const longRefresh = 5 * time.Minute

// A savedRefresh says when the last refresh was made, and with which settings of the notifier.
type savedRefresh struct {
	At       time.Time         `json:"at"`
	Settings identity.CodeHash `json:"settings"`
}

func (n *Notifier) isRefreshDue() bool {
	return n.settings.RefreshInterval > 0 && !time.Now().Before(n.nextRefresh)
}

// scheduleRefresh records that all open problems have just been repeated.
func (n *Notifier) scheduleRefresh() {
	now := time.Now()
	n.nextRefresh = now.Add(n.settings.RefreshInterval)
	n.attempts.forgetRefresh()
	if n.settings.RefreshInterval > longRefresh {
		// If the store is full, the next version of the policy only refreshes early.
		_ = n.save(n.ownKey(refreshName), savedRefresh{At: now, Settings: n.settings.Hash})
	}
}

// restoreRefresh continues the schedule of the previous version of the policy, or of the previous process. An edited
// notifier refreshes at once instead, because the receiver has its alerts with the former labels, key or expiry.
func (n *Notifier) restoreRefresh() {
	var last savedRefresh
	n.load(n.ownKey(refreshName), &last)
	// A time in the future means that the clock was set back, which must not postpone the refresh.
	isCurrent := last.Settings == n.settings.Hash && !last.At.After(time.Now())
	if n.settings.RefreshInterval > longRefresh && isCurrent {
		n.nextRefresh = last.At.Add(n.settings.RefreshInterval)
	}
}
