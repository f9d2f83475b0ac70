// Package problems follows the problems of a director over time: since when each is present, when it has lasted long
// enough to be reported, and when it is over.
//
// What is wrong now is a function of the status, see package outlook. A [Tracker] gets that as a [Survey], and makes
// the list from which the history, notifiers and the events of policies derive.
//
// A brief problem is not reported, and neither a reload nor a restart reports a problem twice.
package problems

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"luavs/engine/journal"
	"luavs/engine/model"
)

// linger is how long a problem that waits out blips must be absent before it is over. So one that comes and goes is
// reported once, and so is one that a reload or a restart hides for a moment.
const linger = 30 * time.Second

// A Survey is what is wrong with a director at one moment.
type Survey struct {
	Director   string
	Policies   map[string]bool
	Present    []model.Problem
	Undecided  []model.ProblemKey                 // absent, but not known to be over
	Starting   map[string]bool                    // see [model.ProblemList]
	Startups   map[model.ProblemKey]model.Startup // likewise
	Silences   model.Silences
	Diagnosing bool // the diagnosis is not complete yet
}

// A Change is the beginning or the end of a problem.
type Change struct {
	Kind    model.EventKind // [model.EventProblem] or [model.EventResolved]
	Problem model.Problem

	Dismissed bool // it ends because a policy silences it
}

// Reason returns the change in one sentence.
func (c Change) Reason() string {
	if c.Dismissed {
		return "silenced: " + c.Problem.Text()
	}
	return c.Problem.Text()
}

// A Tracker has the problems that have begun and not ended. One goroutine calls Update, and any may call List and
// Date. The zero Tracker saves nothing.
type Tracker struct {
	keeper  journal.Keeper
	started time.Time
	entries map[model.ProblemKey]*entry
	latest  atomic.Pointer[published]
}

type entry struct {
	problem     model.Problem
	first, last time.Time // when it was seen; last is also when it was undecided
	isReported  bool
}

type published struct {
	list  model.ProblemList
	since map[model.ProblemKey]time.Time
}

// List returns the result of the last survey, or nil before the first.
func (t *Tracker) List() *model.ProblemList {
	if p := t.latest.Load(); p != nil {
		return &p.list
	}
	return nil
}

// Date gives each problem that does not know its beginning the time at which a survey first found it, or else now.
func (t *Tracker) Date(all []model.Problem, now time.Time) {
	var since map[model.ProblemKey]time.Time
	if p := t.latest.Load(); p != nil {
		since = p.since
	}
	for i, p := range all {
		all[i].Since = cmp.Or(p.Since, since[p.Key()], now)
	}
}

// Update takes in a survey, and returns what has begun and ended.
func (t *Tracker) Update(s Survey, now time.Time) (changes []Change) {
	if t.started.IsZero() {
		t.start(now)
	}
	list := model.ProblemList{
		Director: s.Director, Policies: s.Policies, Starting: s.Starting, Startups: s.Startups, Undecided: map[model.ProblemKey]bool{},
		Complete: now.Sub(t.started) >= linger && !s.Diagnosing, Diagnosed: !s.Diagnosing, Dismissed: t.stillDismissed(s.Silences),
	}
	for _, key := range s.Undecided {
		list.Undecided[key] = true
	}
	absent := maps.Clone(t.entries)
	for _, p := range s.Present {
		if p.Silenced {
			list.Undecided[p.Key()] = true
			continue
		}
		delete(absent, p.Key())
		delete(list.Dismissed, p.Key())
		e := t.see(p, now)
		if !e.isReported && now.Sub(e.first) >= p.Name.Kind().After {
			e.isReported = true
			changes = append(changes, Change{Kind: model.EventProblem, Problem: p})
		}
		if e.isReported {
			list.Open = append(list.Open, p)
		} else {
			list.Undecided[p.Key()] = true
		}
	}
	for _, e := range inOrder(absent) {
		key := e.problem.Key()
		switch {
		case !e.isReported:
			delete(t.entries, key)
		case e.isOver(&list, now):
			delete(t.entries, key)
			dismissed := s.Silences.Covers(e.problem)
			if dismissed {
				list.Dismissed[key] = e.problem
			}
			changes = append(changes, Change{Kind: model.EventResolved, Problem: e.problem, Dismissed: dismissed})
		default:
			list.Undecided[key] = true
		}
	}
	t.publish(list)
	if len(changes) > 0 {
		t.save()
	}
	return changes
}

// stillDismissed returns those of the last list that are still silenced. A notifier may read the list much later.
func (t *Tracker) stillDismissed(silences model.Silences) map[model.ProblemKey]model.Problem {
	all := map[model.ProblemKey]model.Problem{}
	if last := t.List(); last != nil {
		maps.Copy(all, last.Dismissed)
	}
	maps.DeleteFunc(all, func(_ model.ProblemKey, p model.Problem) bool { return !silences.Covers(p) })
	return all
}

// start counts the problems of the last process as seen now.
func (t *Tracker) start(now time.Time) {
	t.started = now
	if t.entries == nil {
		t.entries = map[model.ProblemKey]*entry{}
	}
	for _, e := range t.entries {
		e.last = now
	}
}

func (t *Tracker) see(p model.Problem, now time.Time) *entry {
	e := t.entries[p.Key()]
	if e == nil {
		e = &entry{first: now}
		t.entries[p.Key()] = e
	}
	e.problem, e.last = p, now
	return e
}

// isOver reports whether a problem that is absent has ended.
func (e *entry) isOver(list *model.ProblemList, now time.Time) bool {
	p, kind := e.problem, e.problem.Name.Kind()
	if list.Undecided[p.Key()] || list.Starting[p.Service] {
		e.last = now
		return false
	}
	isKnownEarly := kind.Shared && list.Policies[p.Policy] || kind.IsFinding && list.Diagnosed
	if !list.Complete && !isKnownEarly {
		return false
	}
	return kind.After == 0 || now.Sub(e.last) >= linger
}

// inOrder returns entries, the oldest first.
func inOrder(entries map[model.ProblemKey]*entry) []*entry {
	return slices.SortedFunc(maps.Values(entries), func(a, b *entry) int {
		p, q := a.problem.Key(), b.problem.Key()
		return cmp.Or(a.first.Compare(b.first), cmp.Compare(p.Name, q.Name), cmp.Compare(p.Owner, q.Owner), cmp.Compare(p.Addr, q.Addr), cmp.Compare(p.Part, q.Part))
	})
}

func (t *Tracker) publish(list model.ProblemList) {
	list.Version = versionOf(&list)
	since := make(map[model.ProblemKey]time.Time, len(t.entries))
	for key, e := range t.entries {
		since[key] = e.problem.Since
	}
	t.latest.Store(&published{list, since})
}

var versionSeed = maphash.MakeSeed()

// versionOf returns a sum of all in a list that can make a problem begin, spread or end.
func versionOf(list *model.ProblemList) uint64 {
	version := maphash.Comparable(versionSeed, [...]bool{list.Complete, list.Diagnosed})
	for _, p := range list.Open {
		version += maphash.String(versionSeed, fmt.Sprint(p.Key(), p.Services))
	}
	for key := range list.Undecided {
		version += maphash.Comparable(versionSeed, key)
	}
	for name := range list.Starting {
		version += maphash.String(versionSeed, name)
	}
	return version
}
