package tracker

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// A snapshot is the state of a [Tracker] after one survey. It is immutable, so any goroutine may read it.
type snapshot struct {
	list model.ProblemList

	// since has the start time of every tracked problem, including those that are too recent to be reported.
	since map[problem.Key]time.Time
}

// List returns the result of the last survey. Before the first survey it returns nil, or an empty list if
// [Tracker.UseSaver] has been called. Both mean that no policy has been surveyed yet.
func (t *Tracker) List() *model.ProblemList {
	latest := t.latest.Load()
	if latest == nil {
		return nil
	}
	return &latest.list
}

// Date modifies problems in place: it sets the field Since of each problem that lacks a start time. A problem that is
// already tracked keeps the time that it had in the last survey, and a new one starts now.
func (t *Tracker) Date(problems []problem.Problem, now time.Time) {
	var since map[problem.Key]time.Time
	if latest := t.latest.Load(); latest != nil {
		since = latest.since
	}

	for i, p := range problems {
		problems[i].Since = cmp.Or(p.Since, since[p.Key()], now)
	}
}

// publish makes a list, and the start times of the tracked problems, visible to List and Date.
func (t *Tracker) publish(list model.ProblemList) {
	list.Version = hashOf(&list)

	since := make(map[problem.Key]time.Time, len(t.entries))
	for key, e := range t.entries {
		since[key] = e.problem.Since
	}
	t.latest.Store(&snapshot{list: list, since: since})
}

// versionSeed differs in each process, so versions must not be saved or sent to another director.
var versionSeed = maphash.MakeSeed()

// hashOf returns the Version of a list, which is a hash and has no order. Notifiers skip a list whose hash is
// unchanged, so the hash covers the fields that can make them send a message.
//
// The field Open shows that a problem has begun or changed its extent. The fields Complete, Diagnosed,
// Undecided and Starting determine whether a problem that is no longer open may be reported as over. The hashes of the
// parts are added up, so the order of the problems does not matter.
func hashOf(list *model.ProblemList) uint64 {
	version := maphash.Comparable(versionSeed, [...]bool{list.Complete, list.Diagnosed})
	for _, p := range list.Open {
		version += maphash.String(versionSeed, fmt.Sprint(p.Key(), p.Severity, p.Services, p.BelowQuorum, p.FailingOpen))
	}
	for key := range list.Undecided {
		version += maphash.Comparable(versionSeed, key)
	}
	for service := range list.Starting {
		version += maphash.String(versionSeed, service)
	}
	return version
}
