package cluster

import (
	"time"

	"luavs/engine/ha/gossip"
)

// A slot is what is known of a key. Its JSON form is in the saved state.
type slot struct {
	// Stored is the version in etcd or among the peers. Its Revision is 0 if they do not have the key.
	Stored   Record `json:"stored"`
	Revision int64  `json:"revision,omitempty"`

	// Unsent is a change of this director that has yet to be written. It hides Stored.
	Unsent *Record `json:"unsent,omitempty"`

	// InUse is set by [Records.SetInUse].
	InUse bool `json:"in_use,omitempty"`

	// Deleted is the revision at which the key was deleted.
	Deleted int64 `json:"deleted,omitempty"`

	// Origin says where Unsent comes from. Base is the stamp of the last version that it is meant to replace.
	Origin origin `json:"origin,omitempty"`
	Base   int64  `json:"base,omitempty"`

	// Version identifies Stored among peers. It is zero if they do not know the record.
	Version gossip.Version `json:"version,omitzero"`

	// isForced is true if Unsent replaces whatever etcd has.
	isForced bool

	// isSettled is explained at [Records.IsSettled].
	isSettled bool

	// seen is the revision up to which changes are ignored. The response to a write can overtake the watch.
	seen int64

	// changedAt is the time of the last change in this process.
	changedAt time.Time
}

// An origin says why a record is to be written.
type origin string

const (
	// These stand for [Records.Offer], [Records.Put] and [Records.PutSoon].
	offered origin = ""
	put     origin = "put"
	putSoon origin = "soon"

	// rewritten is for a record that etcd has lost.
	rewritten origin = "rewritten"
)

func (s *slot) lastRevision() int64 { return max(s.Revision, s.Deleted) }

// record returns the version that holds on this director.
func (s *slot) record() Record {
	if s.Unsent != nil {
		return *s.Unsent
	}
	return s.Stored
}

// isExpiring reports whether the record that holds is stored, and has a TTL.
func (s *slot) isExpiring() bool { return s.Unsent == nil && s.Stored.TTL != 0 }

// setStored records what etcd has had since a revision.
func (s *slot) setStored(stored Record, revision int64) {
	s.Stored = stored
	s.Revision = revision
	s.Deleted = 0
	s.seen = revision
}
