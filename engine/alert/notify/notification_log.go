package notify

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Each director logs what it has delivered, and merges the logs of its [peers]. For each alert, the latest stamp counts.

// A stamp orders the messages about one alert. It is the time in microseconds, but always above the stamps that its
// director knows of, so clocks decide only between directors that are disconnected.
type stamp int64

// age returns the time since a stamp. It is negative if the clock of its director is ahead.
func (s stamp) age() time.Duration { return time.Since(time.UnixMicro(int64(s))) }

// isWithin reports whether a stamp of this director lies in the given period before now.
func (s stamp) isWithin(period time.Duration) bool {
	age := s.age()
	return age >= 0 && age < period
}

// A sharedChange is a change in the form that directors exchange. As a relay request it asks the others to deliver the
// change, and as an entry of the notification log it says that the change was delivered.
type sharedChange struct {
	Stamp stamp `json:"stamp"`

	// Skipped is true in a log entry if the change needs no further attempt, although the receiver has not seen it.
	Skipped bool `json:"skipped,omitempty"`

	// A log entry has the other fields only if it leaves a problem open.
	Alert   Alert      `json:"alert,omitzero"`
	Problem problemRef `json:"entry,omitzero"`

	// Files has the names that the policy file of the notifier has had since the problem was reported.
	Files []string `json:"files,omitempty"`

	// RetryAfter is how long the receiver has asked the author of a relay request to wait.
	RetryAfter time.Duration `json:"retry_after,omitempty"`

	// IsRepeat is true if a relay request only refreshes an alert that the receiver has. Releases before 0.15.0 omit it.
	IsRepeat bool `json:"repeat,omitempty"`
}

func (c sharedChange) opensProblem() bool { return c.Alert.Kind == kindProblem }

// isFrom reports whether an entry belongs to the notifier in a file, which is given by its [Notifier.policyName].
// Releases up to 0.18.0 have stored the base name even of a file that goes by its path.
func (c sharedChange) isFrom(file string) bool {
	return slices.Contains(c.Files, file) || slices.Contains(c.Files, filepath.Base(file))
}

// A notificationLog has the last delivered change of each alert, by the alert's key.
type notificationLog map[string]sharedChange

// add records that a change was delivered or skipped.
func (l notificationLog) add(c sharedChange, isSkipped bool) {
	key := c.Alert.Key
	if !c.opensProblem() {
		c = sharedChange{Stamp: c.Stamp}
	}
	c.Skipped = isSkipped
	l.keepLater(key, c)
}

func (l notificationLog) keepLater(key string, c sharedChange) {
	if c.Stamp > l[key].Stamp {
		l[key] = c
	}
}

// covers reports whether a requested change, or a later change of the same alert, was delivered.
func (l notificationLog) covers(request sharedChange) bool {
	return l[request.Alert.Key].Stamp >= request.Stamp
}

// hasArrived is like covers, but does not count a change that was skipped.
func (l notificationLog) hasArrived(request sharedChange) bool {
	return l.covers(request) && !l[request.Alert.Key].Skipped
}

// openIn returns the problems that the notifier in a file has reported and not resolved.
func (l notificationLog) openIn(file string) map[problemID]bool {
	open := map[problemID]bool{}
	for _, last := range l {
		if last.isFrom(file) {
			open[last.Problem.ID] = true
		}
	}
	return open
}

// commonAlertsIn returns the entries of those problems in [notificationLog.openIn] that belong to no single director.
func (l notificationLog) commonAlertsIn(file string) map[problemID]sharedChange {
	alerts := map[problemID]sharedChange{}
	for _, last := range l {
		isCommon := last.Problem.Scope == pairScope || last.Problem.Scope == clusterScope
		if isCommon && last.isFrom(file) && last.Stamp > alerts[last.Problem.ID].Stamp {
			alerts[last.Problem.ID] = last
		}
	}
	return alerts
}

// resolvedAfter reports whether a problem was resolved after a moment, under any name of the policy file.
func (l notificationLog) resolvedAfter(id problemID, moment time.Time) bool {
	suffix := id.keySuffix()
	for key, last := range l {
		isLaterResolution := !last.opensProblem() && last.Stamp > stamp(moment.UnixMicro())
		if isLaterResolution && strings.HasSuffix(key, suffix) {
			return true
		}
	}
	return false
}

// keepNewest drops all but the given number of entries.
func (l notificationLog) keepNewest(count int) {
	newestFirst := slices.SortedFunc(maps.Keys(l), func(a, b string) int { return cmp.Compare(l[b].Stamp, l[a].Stamp) })
	for _, key := range newestFirst[min(count, len(l)):] {
		delete(l, key)
	}
}

// renamed returns new entries for the open problems of a policy file that has got another name. They keep the former
// names, because the directors rename the file one after another.
func (l notificationLog) renamed(former, current string) notificationLog {
	renamed := notificationLog{}
	for _, last := range l {
		if slices.Contains(last.Files, former) && !slices.Contains(last.Files, current) {
			last.Files = append(slices.Clone(last.Files), current)
			last.Stamp++
			renamed.add(last, last.Skipped)
		}
	}
	return renamed
}

// applyTo updates a tracker with what the notifier in a file has delivered on any director. It removes the problems that
// another director is responsible for, because that one resolves them.
func (l notificationLog) applyTo(t *tracker, file string, reportsFor func(election string) bool) {
	for id, known := range t.before {
		last, exists := l[t.keyOf(id)]
		// The resolution may be that of an earlier outage than the one that is undelivered.
		if exists && !last.opensProblem() && !known.Undelivered {
			delete(t.before, id)
		}
	}
	for key, last := range l {
		id := last.Problem.ID
		belongs := last.Problem.Scope == t.scope && last.isFrom(file)
		hasOtherKey := t.wasReported(id) && t.keyOf(id) != key
		switch {
		case !belongs, hasOtherKey:
		case !reportsFor(last.Problem.Election):
			delete(t.before, id)
		case last.Problem.Reach >= t.before[id].Reach:
			t.before[id] = reportedProblem{
				Alert: last.Alert, Reach: last.Problem.Reach,
				WasBelowQuorum: last.Problem.WasBelowQuorum || t.before[id].WasBelowQuorum,
				WasFailingOpen: last.Problem.WasFailingOpen || t.before[id].WasFailingOpen,
			}
		}
	}
}

// syncLog catches up with what all directors have delivered, and reports whether that has changed since the last call.
func (ps *peers) syncLog() (hasChanged bool) {
	hasNewEntries := ps.logs.read()
	hasChanged = hasNewEntries || ps.hasDelivered
	ps.hasDelivered = false
	if hasChanged {
		// Only the merged log shows which entries of this director are superseded.
		ps.mergeLogs()
		ps.dropSupersededEntries()
	}
	// Renewing comes last, because a log that has just been written needs no renewal.
	ps.logs.renew()
	return hasChanged
}

// dropSupersededEntries removes the entries of this director for which another has logged a later change.
func (ps *peers) dropSupersededEntries() { ps.publishLog(nil) }

// inherit takes over the open problems that any director has reported under a former name of the policy file.
func (ps *peers) inherit(formerFile string) {
	ps.logs.read()
	ps.mergeLogs()
	ps.publishLog(ps.log.renamed(formerFile, ps.file))
}

// mergeLogs follows the order of the authors, so that all directors choose the same one of two equal stamps.
func (ps *peers) mergeLogs() {
	ps.log = notificationLog{}
	for _, author := range slices.Sorted(maps.Keys(ps.logs.values)) {
		for key, entry := range ps.logs.values[author] {
			ps.log.keepLater(key, entry)
		}
	}
}

// publishLog adds entries to the log of this director, and drops those that another director has superseded.
func (ps *peers) publishLog(added notificationLog) {
	own := notificationLog{}
	maps.Copy(own, ps.logs.own())
	// Old entries go first, because a relayed change may have the oldest stamp, and its owner waits for its entry.
	added.keepNewest(maxSharedChanges)
	own.keepNewest(maxSharedChanges - len(added))
	maps.Copy(own, added)
	maps.DeleteFunc(own, func(key string, entry sharedChange) bool { return entry.Stamp < ps.log[key].Stamp })
	ps.logs.publish(own)
	ps.mergeLogs()
}

// stamped returns a change of this director with a new stamp.
func (ps *peers) stamped(c change) sharedChange {
	previous := ps.log[c.Key]
	ps.lastStamp = max(stamp(time.Now().UnixMicro()), ps.lastStamp+1, previous.Stamp+1)
	c.problem.Election = cmp.Or(c.problem.Election, previous.Problem.Election)
	return sharedChange{Stamp: ps.lastStamp, Alert: c.Alert, Problem: c.problem, Files: []string{ps.file}}
}

// logDelivered adds delivered and skipped changes to the notification log, as far as they matter to another director.
func (ps *peers) logDelivered(changes []change, skipped map[changeID]bool) {
	added := notificationLog{}
	for _, c := range changes {
		_, isLogged := ps.log[c.Key]
		switch {
		case c.relayed != nil:
			added.add(*c.relayed, skipped[c.id()])
		case c.isRepeat:
		case isLogged, c.problem.Scope == pairScope, c.problem.Scope == clusterScope:
			added.add(ps.stamped(c), skipped[c.id()])
		}
	}
	if len(added) > 0 {
		ps.publishLog(added)
		ps.hasDelivered = true
	}
}
