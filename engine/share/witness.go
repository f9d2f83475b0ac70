package share

import (
	"encoding/json"
	"time"

	"luavs/engine/share/etcd"
)

const (
	// witnessKey has the revision of the witness in the saved state, and witnessNameKey the name of its director.
	witnessKey     = "witness"
	witnessNameKey = "witness_name"

	// witnessPause is the least time between two writes of the witness that are not urgent.
	witnessPause = 3 * time.Second
)

// A witness is a key that a director rewrites after records have changed. No other director writes it, so an
// older version of it proves that etcd was restored, even if the revision of etcd has caught up since.
type witness struct {
	// revision and writtenAt are those of its last version.
	revision  int64
	writtenAt time.Time

	// isBehind is true if a record has changed since. isUrgent is true if one was created or deleted, which the
	// records themselves would not show after a restore.
	isBehind bool
	isUrgent bool
}

// recallWitness returns the saved witness, unless the director had another name then. It would miss that witness under
// its new name, and so write records again that others have deleted. Releases up to 0.10.0 save no name.
func recallWitness(saved map[string][]byte, name string) (w witness) {
	savedName := name
	json.Unmarshal(saved[witnessNameKey], &savedName)
	if savedName == name {
		json.Unmarshal(saved[witnessKey], &w.revision)
	}
	return w
}

func (g *Group) witnessPath() string { return "witnesses/" + g.Name }

func (w *witness) noteChange(isUrgent bool) {
	w.isBehind = true
	w.isUrgent = w.isUrgent || isUrgent
}

func (w *witness) isDue() bool {
	canWait := !w.isUrgent && time.Since(w.writtenAt) < witnessPause
	return w.isBehind && !canWait
}

func (g *Group) setWitness(revision int64) {
	g.witness.revision = revision
	g.Keeper.Keep(witnessKey, revision)
	g.Keeper.Keep(witnessNameKey, g.Name)
}

// writeWitness counts the witness as written from now on, because [Group.restart] follows a write that fails.
func (g *Group) writeWitness(b *batch) {
	if b.isFull() || !g.witness.isDue() {
		return
	}
	g.witness = witness{revision: g.witness.revision, writtenAt: time.Now()}
	w := etcd.Write{Key: g.witnessPath(), Value: encode(true)}
	b.add(w, func(_ bool, revision int64) { g.setWitness(revision) })
}

// A history says how the data in etcd relates to what this director has seen before.
type history uint8

const (
	intact   history = iota // etcd has lost nothing.
	restored                // etcd was restored from an older snapshot.
	replaced                // etcd is new, or was emptied.
)

// A listing is all keys of etcd at one revision.
type listing struct {
	entries  map[string]etcd.Entry
	revision int64
	history  history

	// witness is the revision of this director's witness. The director has seen all changes before it.
	witness int64
}

func (g *Group) newListing(all []etcd.Entry, revision int64) listing {
	l := listing{entries: map[string]etcd.Entry{}, revision: revision}
	for _, e := range all {
		l.entries[e.Key] = e
	}
	l.witness = l.entries[g.witnessPath()].Revision
	id, hasID := l.entries[idKey]
	switch {
	case !hasID || string(id.Value) != g.id:
		l.history = replaced
	case l.witness < g.witness.revision, l.isBehind(g.Orders), l.isBehind(g.Values):
		l.history = restored
	}
	return l
}

// isBehind reports whether a record is known at a later revision than etcd has.
func (l listing) isBehind(r *Records) bool {
	for k, s := range r.all() {
		e, isListed := l.entries[r.path(k)]
		hasOlderVersion := isListed && e.Revision < s.lastRevision()
		if hasOlderVersion || l.revision < s.lastRevision() {
			return true
		}
	}
	return false
}
