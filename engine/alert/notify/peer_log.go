package notify

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file keeps the log of what this director has delivered, and merges it with the logs of its [peers].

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
