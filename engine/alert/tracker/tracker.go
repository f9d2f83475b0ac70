package tracker

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// A problem is reported once it has lasted long enough, and only once, even across a restart.

const (
	// resolveDelay is how long a problem must be absent before it is resolved. A problem that comes and goes, or that a
	// reload hides for a moment, is thus reported only once. The delay applies only to the kinds of problem whose
	// beginning is also reported with a delay ([problem.Kind.After]), and to failing open.
	resolveDelay = 30 * time.Second

	// warmUp is how long the daemon may need after a start to find its problems again. Until then, the absence of a
	// problem does not prove that it is over.
	warmUp = 30 * time.Second
)

// A Tracker compares successive surveys to find the problems that have begun or ended. Only one goroutine may call
// Update, but any may call List and Date. The zero Tracker is ready to use, and saves nothing across restarts.
type Tracker struct {
	saver history.Saver

	// started is the time of the first survey.
	started time.Time

	// entries has the problems that have been seen and have not ended.
	entries map[problem.Key]*entry

	latest atomic.Pointer[snapshot]
}

// An entry is the state of one tracked problem.
type entry struct {
	// problem is the most recent description of the problem.
	problem problem.Problem

	firstSeen time.Time

	// lastSeen is the time of the last survey that found the problem, or that could not rule it out.
	lastSeen time.Time

	// lastToFail is the address of the server that [entry.followSurge] has counted last.
	lastToFail string

	// isReported is true once Update has returned the beginning of the problem.
	isReported bool
}

// Update processes a survey and publishes the resulting list. It returns the problems that have now lasted long enough
// to be reported, followed by those that have ended.
func (t *Tracker) Update(survey Survey, now time.Time) []Change {
	if t.started.IsZero() {
		t.start(now)
	}

	list := t.newList(survey, now)

	// The order matters: trackPresent lists some problems as undecided, which keeps trackAbsent from ending them.
	begun := t.trackPresent(survey, &list, now)
	ended := t.trackAbsent(survey, &list, now)
	t.publish(list)

	changes := append(begun, ended...)
	if len(changes) > 0 {
		t.save()
	}
	return changes
}

// start prepares for the first survey. Problems that were restored from the previous process count as seen now,
// because nothing is known about the time in between.
func (t *Tracker) start(now time.Time) {
	t.started = now
	if t.entries == nil {
		t.entries = map[problem.Key]*entry{}
	}
	for _, e := range t.entries {
		e.lastSeen = now
	}
}

// newList returns the list for a survey, still without the tracked problems.
func (t *Tracker) newList(survey Survey, now time.Time) model.ProblemList {
	undecided := map[problem.Key]bool{}
	for _, key := range survey.Undecided {
		undecided[key] = true
	}

	isWarm := now.Sub(t.started) >= warmUp
	return model.ProblemList{
		Director:  survey.Director,
		Policies:  survey.Policies,
		Starting:  survey.Starting,
		Startups:  survey.Startups,
		Rows:      survey.Rows,
		OnceJobs:  survey.OnceJobs,
		PeerNames: survey.PeerNames,
		Notified:  survey.Notified,
		Undecided: undecided,
		Dismissed: t.stillDismissed(survey.Silences),
		Diagnosed: !survey.Diagnosing,
		Complete:  isWarm && !survey.Diagnosing,
	}
}

// stillDismissed returns the dismissed problems that the next list must repeat. A problem is dismissed when it ends
// because a policy has declared a silence for it. A notifier reads only the latest list, and must learn from it that
// the problem was dismissed rather than fixed. Each list therefore repeats the problem as long as the silence applies.
func (t *Tracker) stillDismissed(silences problem.Silences) map[problem.Key]problem.Problem {
	dismissed := map[problem.Key]problem.Problem{}
	previous := t.List()
	if previous == nil {
		return dismissed
	}

	for key, p := range previous.Dismissed {
		if silences.Covers(p) {
			dismissed[key] = p
		}
	}
	return dismissed
}

// absentFrom returns the tracked problems that a survey has not confirmed, the oldest first. That includes those which
// it has found while the director was isolated; see [Tracker.trackPresent].
func (t *Tracker) absentFrom(survey Survey) []*entry {
	absent := maps.Clone(t.entries)
	for _, p := range survey.Present {
		if !p.Silenced {
			delete(absent, p.Key())
		}
	}
	return oldestFirst(absent)
}

// trackPresent adds the problems that a survey has found to the list, and returns those that must be reported now.
func (t *Tracker) trackPresent(survey Survey, list *model.ProblemList, now time.Time) []Change {
	var begun []Change
	for _, p := range survey.Present {
		key := p.Key()

		// A director that has lost its own network cannot tell whether the problem is real, so it neither begins nor
		// ends.
		mayBeDueToIsolation := p.Silenced
		if mayBeDueToIsolation {
			list.Undecided[key] = true
			continue
		}

		delete(list.Dismissed, key)
		e := t.markSeen(p, now)
		if !e.isReported && now.Sub(e.firstSeen) >= p.Name.Kind().After {
			e.isReported = true
			begun = append(begun, Change{Kind: model.EventProblem, Problem: p})
		}

		if e.isReported {
			list.Open = append(list.Open, e.problem)
		} else {
			list.Undecided[key] = true
		}
	}
	return begun
}

// markSeen records that a problem is present, and returns its entry.
func (t *Tracker) markSeen(p problem.Problem, now time.Time) *entry {
	e := t.entries[p.Key()]
	if e == nil {
		e = &entry{firstSeen: now}
		t.entries[p.Key()] = e
	}
	p.WorsenedAt = e.problem.WorsenedAt
	hasLostHealthy := e.problem.BelowQuorum && !p.BelowQuorum
	hasLostResponding := e.problem.FailingOpen && !p.FailingOpen
	if hasLostHealthy || hasLostResponding {
		p.WorsenedAt = now
	}
	e.problem = p
	e.lastSeen = now
	return e
}

// trackAbsent returns the changes for the absent problems that have ended, and stops tracking those. It adds the others
// to the list as undecided.
func (t *Tracker) trackAbsent(survey Survey, list *model.ProblemList, now time.Time) []Change {
	var ended []Change
	for _, e := range t.absentFrom(survey) {
		key := e.problem.Key()

		// Nobody has been notified of this problem, so its end is not reported either. It is dropped even if the survey
		// could not decide: a problem is reported only once every survey has confirmed it for the whole of its delay.
		if !e.isReported {
			delete(t.entries, key)
			continue
		}

		// If the survey could not look for the problem, its absence proves nothing, so resolveDelay starts again.
		mayPersist := list.Undecided[key] || list.Starting[e.problem.Service]
		if mayPersist {
			e.lastSeen = now
		}
		e.followSurge(survey)
		if mayPersist || !e.hasEnded(list, now) {
			list.Undecided[key] = true
			continue
		}

		delete(t.entries, key)
		isDismissed := survey.Silences.Covers(e.problem)
		if isDismissed {
			list.Dismissed[key] = e.problem
		}
		ended = append(ended, Change{Kind: model.EventResolved, Problem: e.problem, Dismissed: isDismissed})
	}
	return ended
}

// followSurge counts the problem of failing open as seen whenever another server of its virtual server goes down.
// Overloaded servers recover and fail in turns, and that is one incident, whereas one flapping server is not part of it.
func (e *entry) followSurge(survey Survey) {
	if !e.problem.FailingOpen {
		return
	}
	for _, p := range survey.Present {
		isOwnServer := p.Name == problem.ServerDown && p.Service == e.problem.Service
		if isOwnServer && p.Addr != e.lastToFail && p.Since.After(e.lastSeen) {
			e.lastSeen = p.Since
			e.lastToFail = p.Addr
		}
	}
}

// hasEnded reports whether a problem that is absent from the survey can be declared over.
func (e *entry) hasEnded(list *model.ProblemList, now time.Time) bool {
	if !wouldHaveFound(list, e.problem) {
		return false
	}
	resolvesImmediately := e.problem.Name.Kind().After == 0 && !e.problem.FailingOpen
	return resolvesImmediately || now.Sub(e.lastSeen) >= resolveDelay
}

// wouldHaveFound reports whether the survey behind a list would have found a problem if it still existed. That is in
// doubt only while the list is incomplete, as it is after a start of the daemon.
func wouldHaveFound(list *model.ProblemList, p problem.Problem) bool {
	kind := p.Name.Kind()
	switch {
	case list.Complete:
		return true
	case kind.IsFinding:
		// Findings come from the network diagnosis, and depend on nothing else.
		return list.Diagnosed
	case p.Name == problem.AlertFiring:
		// Another director may have opened it, and this one may not have its state yet.
		return false
	case kind.Shared:
		// A shared problem is one that all directors see alike, such as a server that is down. It follows from the
		// state of the servers, which is known as soon as their policy runs.
		return list.Policies[p.Policy]
	}
	return false
}

// oldestFirst returns the entries in the order in which they were first seen. Ties are broken by the problems' keys,
// so that reports have a reproducible order.
func oldestFirst(entries map[problem.Key]*entry) []*entry {
	return slices.SortedFunc(maps.Values(entries), func(a, b *entry) int {
		keyA := a.problem.Key()
		keyB := b.problem.Key()
		return cmp.Or(
			a.firstSeen.Compare(b.firstSeen),
			cmp.Compare(keyA.Name, keyB.Name),
			cmp.Compare(keyA.Owner, keyB.Owner),
			cmp.Compare(keyA.Addr, keyB.Addr),
			cmp.Compare(keyA.Part, keyB.Part),
		)
	})
}

const (
	// savedKey names the record with the open problems. It is part of the state file's format and must not change.
	savedKey = "open"

	// maxSaved limits the size of that record. Only that many problems are saved, the oldest first. The rest are
	// reported again after a restart.
	maxSaved = 1000
)

// UseSaver makes the tracker save its open problems, and restores those that the previous process saved, so that
// they are not reported again. Call it before any other method.
func (t *Tracker) UseSaver(saver history.Saver) {
	t.saver = saver

	// The error is ignored, because a missing or damaged record only means that open problems are reported again.
	var saved []problem.Problem
	_ = json.Unmarshal(saver.Recall()[savedKey], &saved)

	t.entries = map[problem.Key]*entry{}
	for _, p := range saved {
		// The saved format has the name of a virtual IP only as part of its declaration, as in "vrrp web".
		_, p.VIPName, _ = strings.Cut(p.VIP, " ")
		t.entries[p.Key()] = &entry{problem: p, firstSeen: p.Since, isReported: true}
	}

	// Publishing lets Date return the original start times even before the first survey.
	t.publish(model.ProblemList{})
}

// save stores the problems that have been reported and not resolved.
func (t *Tracker) save() {
	if t.saver == nil {
		return
	}

	var open []problem.Problem
	for _, e := range oldestFirst(t.entries) {
		if e.isReported && len(open) < maxSaved {
			open = append(open, e.problem)
		}
	}
	t.saver.Save(savedKey, open)
}
