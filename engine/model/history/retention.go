package history

import (
	"slices"
	"strings"
)

const (
	maxEntries   = 2000
	maxChanges   = 500 // entries of kind Change: weights that follow the load change all the time
	maxOfJobs    = 500 // entries about jobs, which must not displace those about servers
	maxEvals     = 100 // entries of kind Eval: a script may poll a value with luavs eval
	minProtected = 500 // the newest protected entries, which no other class displaces
)

// A class is a set of entries that share a limit.
type class int

const (
	ordinary class = iota
	ofChanges
	ofJobs
	ofEvals
	protected // operators' commands, and losses of saved state
	classes   // their number
)

// The values of [Entry.By] that do not name an operator.
const (
	BySource   = "its source"
	BySerf     = "serf event"
	ByPolicy   = "the policy"
	ByPolicyOn = ByPolicy + " on " // followed by the name of a director
	byWindow   = "window "         // followed by its name
)

// class depends only on fields that every version saves, so it also applies after a restart or an upgrade.
func (e *Entry) class() class {
	switch {
	case e.By == "", e.Kind == Eval:
		return kinds[e.Kind].class
	case e.By == BySource, e.By == BySerf, e.By == ByPolicy, strings.HasPrefix(e.By, ByPolicyOn), strings.HasPrefix(e.By, byWindow):
		return ordinary
	}
	return protected
}

// append adds an entry, and drops an old one if there are too many.
func (j *Log) append(e *record) {
	j.entries = append(j.entries, e)
	j.counts[e.class()]++
	switch {
	case j.counts[ofChanges] > maxChanges:
		j.dropOldest(func(c class) bool { return c == ofChanges })
	case j.counts[ofJobs] > maxOfJobs:
		j.dropOldest(func(c class) bool { return c == ofJobs })
	case j.counts[ofEvals] > maxEvals:
		j.dropOldest(func(c class) bool { return c == ofEvals })
	case len(j.entries) > maxEntries:
		j.dropOldest(j.mayBeDisplaced)
	}
}

// mayBeDisplaced reports whether a class gives way to other entries. What operators have done must remain traceable.
func (j *Log) mayBeDisplaced(c class) bool {
	if c == protected {
		return j.counts[protected] > minProtected
	}
	return c != ofEvals
}

func (j *Log) dropOldest(among func(class) bool) {
	i := slices.IndexFunc(j.entries, func(e *record) bool { return among(e.class()) })
	j.counts[j.entries[i].class()]--
	j.details -= j.entries[i].size()
	j.keep(j.entries[i].key(), nil)
	j.entries = slices.Delete(j.entries, i, i+1)
}
