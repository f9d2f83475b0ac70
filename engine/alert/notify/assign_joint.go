package notify

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// One director or several may see a problem whose kind is [problem.Kind.Joint]. With share, three rules apply:
//
//   - The director in charge reports it, with a key that names no director.
//   - Another director reports it as its own, but only after a delay, and only if the one in charge does not see it.
//   - The alert stays open while any director sees the problem, unless the one in charge has seen it end.
//
// Each director publishes its [sightings] for that.

const (
	// jointDelay is how long a warning waits for the director in charge, whose checks and jobs run at other times.
	// criticalJointDelay is the same for a critical problem.
	jointDelay         = time.Minute
	criticalJointDelay = 20 * time.Second

	// maxSightings keeps a director's state within one write. A problem beyond the limit may be reported twice.
	maxSightings = 1000
)

// A sighting is what one director knows of a joint problem. Directors exchange the values, so they never change.
type sighting string

const (
	// seenInCharge means that the problem is open, and that this director reports it.
	seenInCharge sighting = "in_charge"
	// seenOpen means that it is open, but left to another director.
	seenOpen sighting = "open"
	// seenUndecided means that it was open, and is not known to be over.
	seenUndecided sighting = "undecided"
	// seenEnded means that it has ended while this director was in charge. That lasts until its alert is resolved.
	seenEnded sighting = "ended"
)

func (s sighting) isOpen() bool { return s == seenInCharge || s == seenOpen }

func (s sighting) mayPersist() bool { return s.isOpen() || s == seenUndecided }

// sightings has the joint problems of one director, by their [commonID].
type sightings map[problemID]sighting

// jointProblems applies the rules for one notifier. Its zero value is that of a director that shares nothing.
type jointProblems struct {
	// waitingSince has the problems that this director leaves to another, and since when that one has not seen them.
	// Those that have waited for long enough are overdue.
	waitingSince map[problemID]time.Time
	overdue      map[problemID]bool

	// held has the open alerts that this director must not resolve.
	held map[problemID]bool

	// orphans has those of them that only directors which are gone have kept open.
	orphans map[problemID]orphan
}

// An orphan is an alert that nobody can withdraw, and that must not hide a later problem with the same key.
type orphan struct {
	// stamp is that of the alert's log entry, so the orphan is forgotten once the alert was sent again.
	stamp stamp

	// first and last bound the time in which no connected director has seen the problem.
	first, last time.Time
}

// A jointView is what one run of a notifier knows about the joint problems, each by its [commonID].
type jointView struct {
	// open has the covered problems of this director, and inCharge says which of them it reports for all.
	open     map[problemID]problem.Problem
	inCharge map[problemID]bool

	// undecided, successes and isComplete come from [model.ProblemList]; successes is its field OnceJobs.
	undecided  map[problemID]bool
	successes  map[problemID]time.Time
	isComplete bool

	// alerts has the log entries of the open alerts that name no director. reportsFor says who has to resolve them.
	alerts     map[problemID]sharedChange
	reportsFor func(election string) bool

	// present has the sightings of the other directors that run the notifier, and gone the last ones of the rest.
	present, gone []sightings
}

// followJointProblems publishes the sightings of this director, and decides which joint problems it sends and resolves.
func (n *Notifier) followJointProblems(list *model.ProblemList) {
	joint := &n.responsibility.joint
	if n.peers == nil {
		*joint = jointProblems{}
		return
	}
	view, state := n.jointViewOf(list), n.peers.states.own()
	state.Joint = view.nextSightings(state.Joint)
	n.peers.states.publish(state)

	before := *joint
	joint.updateWaiting(view, n.settings.GatherPeriod)
	joint.updateHeld(view, state.Joint)
	if !maps.Equal(before.overdue, joint.overdue) || !maps.Equal(before.held, joint.held) {
		n.gathering.start()
	}
}

func (n *Notifier) jointViewOf(list *model.ProblemList) *jointView {
	resp := &n.responsibility
	v := &jointView{
		open: map[problemID]problem.Problem{}, inCharge: map[problemID]bool{},
		undecided: map[problemID]bool{}, successes: map[problemID]time.Time{}, isComplete: list.Complete,
		alerts: n.peers.log.commonAlertsIn(n.peers.file), reportsFor: resp.reportsFor,
	}
	for _, p := range n.coverage.covered(list.Open, n.env.Policy, list.Notified) {
		if resp.isJoint(p) {
			id := commonID(p.Key(), list.Policies)
			v.open[id], v.inCharge[id] = p, resp.reportsFor(resp.electionFor(p).Election)
		}
	}
	for key := range list.Undecided {
		v.undecided[commonID(key, list.Policies)] = true
	}
	for key, at := range list.OnceJobs {
		v.successes[commonID(key, list.Policies)] = at
	}

	responsive := n.peers.responsive()
	for name, state := range n.peers.states.values {
		switch {
		case slices.Contains(responsive, name):
			v.present = append(v.present, state.Joint)
		case name != n.peers.group.Name:
			v.gone = append(v.gone, state.Joint)
		}
	}
	return v
}

// nextSightings returns the sightings of this director that follow its previous ones.
func (v *jointView) nextSightings(previous sightings) sightings {
	next := sightings{}
	for id, was := range previous {
		entry, hasAlert := v.alerts[id]
		switch {
		case was.isOpen() && !v.isComplete:
			// A daemon that starts has yet to find its problems again.
			next[id] = seenOpen
		case v.undecided[id]:
			next[id] = seenUndecided
		case hasAlert && v.reportsFor(entry.Problem.Election):
			next[id] = seenEnded
		}
	}
	for id := range v.open {
		next[id] = seenOpen
		if v.inCharge[id] {
			next[id] = seenInCharge
		}
	}

	ids := slices.Sorted(maps.Keys(next))
	for _, id := range ids[min(len(ids), maxSightings):] {
		delete(next, id)
	}
	return next
}

// anySees reports whether a test holds for what one of some directors knows of a problem.
func anySees(directors []sightings, id problemID, test func(sighting) bool) bool {
	return slices.ContainsFunc(directors, func(all sightings) bool { return test(all[id]) })
}

// hasSeenEnd reports whether this director knows that the problem of an alert is over.
func (v *jointView) hasSeenEnd(id problemID, own sighting) bool {
	success, runsOnce := v.successes[id]
	if !runsOnce {
		return own == seenEnded
	}
	// Only a success ends the failure of such a job, even one that this director has never seen.
	return stamp(success.UnixMicro()) > v.alerts[id].Stamp && !own.mayPersist()
}

// updateWaiting finds the problems that the director in charge has missed for too long. The wait continues while a problem
// is undecided, so that one which comes and goes is reported too.
func (j *jointProblems) updateWaiting(v *jointView, gatherPeriod time.Duration) {
	waitingSince, overdue := map[problemID]time.Time{}, map[problemID]bool{}
	for id, since := range j.waitingSince {
		if v.undecided[id] {
			waitingSince[id] = since
		}
	}
	for id, p := range v.open {
		_, hasAlert := v.alerts[id]
		isSeenInCharge := v.inCharge[id] || anySees(v.present, id, func(s sighting) bool { return s == seenInCharge })
		if hasAlert || isSeenInCharge {
			continue
		}
		since, wasWaiting := j.waitingSince[id]
		if !wasWaiting {
			since = time.Now()
		}
		waitingSince[id] = since
		if time.Since(since) >= jointDelayOf(p, gatherPeriod) {
			overdue[id] = true
		}
	}
	j.waitingSince, j.overdue = waitingSince, overdue
}

// jointDelayOf returns how long a problem waits before its gather period, which only a warning has. A usual gather period
// counts towards the delay, because the director in charge can still take the warning over meanwhile.
func jointDelayOf(p problem.Problem, gatherPeriod time.Duration) time.Duration {
	if p.Severity == problem.Critical {
		return criticalJointDelay
	}
	return jointDelay - min(gatherPeriod, DefaultGather)
}

// updateHeld finds the alerts that some director keeps open. One that is gone does so only with a problem that was open,
// because an undecided one was usually about to end.
func (j *jointProblems) updateHeld(v *jointView, own sightings) {
	held, orphans := map[problemID]bool{}, map[problemID]orphan{}
	for id, entry := range v.alerts {
		if !v.reportsFor(entry.Problem.Election) || v.hasSeenEnd(id, own[id]) {
			continue
		}
		isSeen := own[id].mayPersist() || anySees(v.present, id, sighting.mayPersist)
		if !isSeen && !anySees(v.gone, id, sighting.isOpen) {
			continue
		}
		held[id] = true

		known := j.orphans[id]
		if known.stamp != entry.Stamp {
			known = orphan{stamp: entry.Stamp, first: time.Now()}
		}
		// A job with once that fails again has not succeeded in between, so that is still the same problem.
		_, runsOnce := v.successes[id]
		if !isSeen && !v.undecided[id] && !runsOnce {
			known.last = time.Now()
			orphans[id] = known
		} else if known.isOld() {
			orphans[id] = known
		}
	}
	j.held, j.orphans = held, orphans
}

// isOld reports whether a problem that appears now is a new one, rather than one that has moved with the VIP.
func (o orphan) isOld() bool { return o.last.Sub(o.first) >= jointDelay }

// reopenOrphan makes a report send an open problem again if its alert is an old orphan.
func (j *jointProblems) reopenOrphan(t *tracker, id problemID) {
	if known, isOpen := t.before[id]; isOpen && t.origin.isCommon() && j.orphans[id].isOld() {
		known.Unconfirmed = true
		t.before[id] = known
	}
}
