package cluster

import (
	"errors"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/etcd"
	"luavs/engine/model/history"
)

// This file keeps the group's copy of etcd up to date. The other direction is in batch.go.

// idKey has a random value, which tells this data from that of a new or emptied etcd. It is also in the saved state.
const idKey = "id"

var errRemoved = errors.New("its keys were deleted, or the lease has expired")

func isDeletion(e etcd.Entry) bool { return len(e.Value) == 0 }

// restart replaces the copy with all keys at a revision, and reports what has changed.
func (g *Group) restart(all []etcd.Entry, revision int64) (err error) {
	g.change(func() { err = g.replaceCopy(all, revision) })
	g.deliver()
	g.change(func() { g.hasTried = true })
	return err
}

func (g *Group) replaceCopy(all []etcd.Entry, revision int64) error {
	isOwnKey := func(e etcd.Entry) bool { return e.Key == g.directorPath() && e.Lease == g.lease }
	if g.hasJoined() && !slices.ContainsFunc(all, isOwnKey) {
		return errRemoved
	}
	g.restartRecords(g.newListing(all, revision))

	g.id = ""
	g.announced = nil
	g.directors = map[string]director{}
	g.leaders = map[string]etcd.Entry{}
	g.ballots = map[string]*[bucketCount]ballot{}
	g.reports = drainReports{}
	g.runList = runList{running: map[string]bool{}, stopped: map[string]time.Time{}, forgotten: map[string]bool{}}

	g.read(all)
	g.updateRoster()
	g.resendAll()
	return nil
}

func (g *Group) restartRecords(l listing) {
	if l.history == restored {
		g.Log.Warn("etcd was restored from an older snapshot; this director writes the later changes again")
		g.note(g.Name, history.Problem, "etcd was restored from an older snapshot")
	}
	g.Overrides.restart(l)
	g.Values.restart(l)
	g.listedAt = time.Now()
	g.setSentinel(l.sentinelRevision)
	g.restoreSentinel.noteChange(true)
}

// follow applies changes to the copy, and reports them.
func (g *Group) follow(changes []etcd.Entry) (err error) {
	g.locked(func() { err = g.updateCopy(changes) })
	g.deliver()
	return err
}

// updateCopy applies no change if etcd is being emptied, because that is not a command to resume all servers.
func (g *Group) updateCopy(changes []etcd.Entry) error {
	if slices.ContainsFunc(changes, g.endsMembership) {
		return errRemoved
	}
	hasLeft := g.directors == nil
	if hasLeft {
		return nil
	}
	hasDirectors := g.read(changes)
	if hasDirectors {
		g.updateRoster()
	}
	return nil
}

// endsMembership reports whether a change deletes the ID, or the key with which this director has joined.
func (g *Group) endsMembership(e etcd.Entry) bool {
	if !isDeletion(e) {
		return false
	}
	isOwnKey := g.hasJoined() && e.Key == g.directorPath()
	return isOwnKey || e.Key == idKey
}

// read passes entries to the parts that they are for, and reports whether one was a director.
func (g *Group) read(entries []etcd.Entry) (hasDirectors bool) {
	for _, e := range entries {
		part, name, _ := strings.Cut(e.Key, "/")
		switch part {
		case "directors":
			g.readDirector(name, e)
			hasDirectors = true
		case "votes":
			g.readBallot(name, e.Value)
		case "leaders":
			g.readLeader(name, e)
		case "drained":
			g.readDrainReport(name, e.Value)
		case "running":
			g.noteRunning(name, !isDeletion(e))
		case "stopped":
			g.noteStopped(name, e.Value)
		case "witnesses":
			g.readSentinel(name, e)
		case "orders":
			g.Overrides.read(e)
		case "values":
			g.Values.read(e)
		case idKey:
			g.id = string(e.Value)
			g.Saver.Save(idKey, g.id)
		}
	}
	return hasDirectors
}

// deliver reports changed records before it starts terms, so that a new leader finds what the last one has stored.
// The lock must not be held.
func (g *Group) deliver() {
	g.Overrides.deliver()
	g.Values.deliver()
	g.change(g.updateTerms)
}
