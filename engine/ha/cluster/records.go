package cluster

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"
)

// A Record is a value that holds on all directors.
type Record struct {
	// Value is nil if the record was deleted.
	Value json.RawMessage `json:"value,omitempty"`

	// By is the director that has made it.
	By string `json:"by,omitempty"`

	// TTL counts from At. If it is zero, the record never expires.
	TTL time.Duration `json:"ttl,omitempty"`

	// At is when it was made, by this director's clock. A director that was away takes the time at which it has
	// learned of the record, so that nothing expires early.
	At time.Time `json:"at,omitzero"`

	// Stamp orders the versions of a key after etcd has lost some. It is above that of the version before,
	// and at least the time of its making, which decides only between versions that knew nothing of each other.
	Stamp int64 `json:"stamp,omitempty"`
}

// Expires returns when the record expires, or the zero time if it never does.
func (r Record) Expires() time.Time {
	if r.TTL == 0 {
		return time.Time{}
	}
	return r.At.Add(r.TTL)
}

// A Key names a record.
type Key struct{ Topic, Name string }

// Records are the records of one kind. A change holds on this director immediately, also across a restart, and is
// written as soon as etcd can be used. If it had to wait, it yields to what others have written meanwhile.
//
// An override with a TTL is the end of a command. It cancels only what its director had seen, so it yields to a
// concurrent override without one, whichever reaches etcd first.
type Records struct {
	g      *Group
	prefix string

	// topics has all slots by topic and name, and unsent those with a change to write.
	topics map[string]map[string]*slot
	unsent map[Key]*slot

	// changed has the keys that have yet to be passed to onChange.
	changed  []Key
	onChange func([]Key)

	// tidiedAt and settledAt are the times of the last sweeps of tidy and settle.
	tidiedAt  time.Time
	settledAt time.Time

	// budget limits the writes of PutSoon.
	budget budget
}

// newRecords returns the records below a prefix, with the valid ones from the saved state.
func newRecords(g *Group, prefix string, saved map[string][]byte) *Records {
	r := &Records{
		g:        g,
		prefix:   prefix,
		topics:   map[string]map[string]*slot{},
		unsent:   map[Key]*slot{},
		onChange: func([]Key) {},
	}
	for path, text := range saved {
		if k, ok := r.parse(path); ok {
			r.restore(k, text)
		}
	}
	return r
}

func (r *Records) restore(k Key, text []byte) {
	saved := slot{changedAt: time.Now()}
	if err := json.Unmarshal(text, &saved); err != nil {
		return
	}
	// 0.2.0 saved no stamps.
	saved.Stored.Stamp = max(saved.Stored.Stamp, saved.Revision)
	s := r.slot(k)
	*s = saved
	if s.Unsent != nil {
		r.unsent[k] = s
	}
}

func (r *Records) areOverrides() bool { return r == r.g.Overrides }

func (r *Records) path(k Key) string { return r.prefix + url.PathEscape(k.Topic) + "/" + k.Name }

// parse is the inverse of path. It refuses any other spelling, so that no two paths have the same key.
func (r *Records) parse(path string) (Key, bool) {
	rest, hasPrefix := strings.CutPrefix(path, r.prefix)
	escaped, name, _ := strings.Cut(rest, "/")
	topic, _ := url.PathUnescape(escaped)
	k := Key{topic, name}
	return k, hasPrefix && r.path(k) == path
}

// find returns the slot of a key, or nil if it has none.
func (r *Records) find(k Key) *slot { return r.topics[k.Topic][k.Name] }

func (r *Records) all() iter.Seq2[Key, *slot] {
	return func(yield func(Key, *slot) bool) {
		for topic, slots := range r.topics {
			for name, s := range slots {
				if !yield(Key{topic, name}, s) {
					return
				}
			}
		}
	}
}

// slot returns the slot of a key, which it creates if necessary.
func (r *Records) slot(k Key) *slot {
	if r.topics[k.Topic] == nil {
		r.topics[k.Topic] = map[string]*slot{}
	}
	if r.topics[k.Topic][k.Name] == nil {
		r.topics[k.Topic][k.Name] = &slot{}
	}
	return r.topics[k.Topic][k.Name]
}

// save must follow each change of a slot.
func (r *Records) save(k Key, s *slot) {
	if s.Unsent != nil {
		r.unsent[k] = s
	} else {
		delete(r.unsent, k)
	}
	s.changedAt = time.Now()
	s.isSettled = false
	r.g.Saver.Save(r.path(k), *s)
}

// OnChange has f called with the keys that others have changed. It must not block, and may use the records.
func (r *Records) OnChange(f func([]Key)) { r.g.locked(func() { r.onChange = f }) }

// deliver passes the changed keys to onChange. The lock must not be held.
func (r *Records) deliver() {
	r.g.mu.Lock()
	changed := r.changed
	r.changed = nil
	onChange := r.onChange
	r.g.mu.Unlock()
	if len(changed) > 0 {
		onChange(changed)
	}
}

// Get returns a record. A deleted one stays known for an hour, which tells it from one that was never shared.
func (r *Records) Get(k Key) (found Record, known bool) {
	r.g.mu.Lock()
	defer r.g.mu.Unlock()
	s := r.find(k)
	if s == nil {
		return Record{}, false
	}
	return s.record(), true
}

// Names returns the names that are known in a topic, sorted.
func (r *Records) Names(topic string) (names []string) {
	r.g.locked(func() { names = slices.Sorted(maps.Keys(r.topics[topic])) })
	return names
}

// Put sets a record to a value, which is JSON. Nil deletes it. It ends after ttl, unless that is zero.
func (r *Records) Put(k Key, value []byte, ttl time.Duration) {
	r.g.locked(func() { r.set(k, value, ttl, put) })
}

// PutSoon is Put for a record that may change all the time. Such writes wait for a budget and leave in batches, and
// only the last value is written. It yields to what another director has set later.
func (r *Records) PutSoon(k Key, value []byte, ttl time.Duration) {
	r.g.locked(func() { r.set(k, value, ttl, putSoon) })
}

// Offer is Put, but yields if another director changes the record at the same time.
func (r *Records) Offer(k Key, value []byte, ttl time.Duration) {
	r.g.locked(func() { r.set(k, value, ttl, offered) })
}

func (r *Records) set(k Key, value []byte, ttl time.Duration, from origin) {
	s := r.slot(k)
	if s.Unsent == nil {
		s.Base = s.Stored.Stamp
	}
	stamp := max(r.g.Host.Now().UnixMicro(), s.record().Stamp+1)
	s.Unsent = &Record{Value: value, By: r.g.Name, TTL: ttl, At: time.Now(), Stamp: stamp}
	s.Origin = from
	s.isForced = from == put && r.g.isConnected()
	r.save(k, s)
	r.g.toWrite.raise()
}

// SetInUse records whether this director applies a record, and reports whether it did before. A version from
// another director is not in use until then.
func (r *Records) SetInUse(k Key, inUse bool) bool {
	r.g.mu.Lock()
	defer r.g.mu.Unlock()
	s := r.find(k)
	if s == nil {
		return false
	}
	wasInUse := s.InUse
	if inUse != wasInUse {
		s.InUse = inUse
		r.save(k, s)
	}
	return wasInUse
}

// Sync waits up to two seconds until etcd or all peers have the changes made so far, except those of PutSoon, and
// reports whether they have.
func (r *Records) Sync(ctx context.Context) (sent bool) {
	var p *pair
	r.g.locked(func() { p = r.g.pair })
	if p != nil {
		return p.sync(ctx, r)
	}
	calledAt := time.Now()
	r.g.awaitBriefly(ctx, func() bool {
		sent = r.isSentUpTo(calledAt)
		return sent || r.g.failure != ""
	})
	return sent
}

// isSentUpTo reports whether all changes up to a time were written, except those of PutSoon.
func (r *Records) isSentUpTo(t time.Time) bool {
	for _, s := range r.unsent {
		if s.Origin != putSoon && !s.Unsent.At.After(t) {
			return false
		}
	}
	return true
}

// Claim reports whether no other director has claimed a key within ttl. One that cannot be reached has not.
func (r *Records) Claim(ctx context.Context, k Key, ttl time.Duration) bool {
	if r.g.IsAlone() {
		return true
	}
	r.g.locked(func() {
		if r.slot(k).record().Value == nil {
			r.set(k, []byte("true"), ttl, offered)
		}
	})
	r.Sync(ctx)
	found, _ := r.Get(k)
	return found.By == r.g.Name
}

const (
	// sweepInterval is the least time between two passes over all records for the same purpose.
	sweepInterval = time.Second

	// deletionMemory is how long a deleted record stays known.
	deletionMemory = time.Hour
)

// IsSettled reports whether a record with a TTL has been in etcd for so long that every running director has
// had the time to replace it, even after an outage. [Records.OnChange] reports when that begins.
func (r *Records) IsSettled(k Key) bool {
	r.g.mu.Lock()
	defer r.g.mu.Unlock()
	s := r.find(k)
	return s != nil && s.isSettled && !r.g.isAlone()
}

// settle finds and reports the records that have settled. The lock must not be held.
func (r *Records) settle() {
	r.g.locked(r.markSettled)
	r.deliver()
}

func (r *Records) markSettled() {
	now := time.Now()
	if r.g.isAlone() || now.Sub(r.settledAt) < sweepInterval {
		return
	}
	r.settledAt = now
	cutoff := now.Add(-r.g.spec.Lease - takeBackPause)
	if r.g.listedAt.After(cutoff) {
		return
	}
	for k, s := range r.all() {
		if !s.isSettled && s.isExpiring() && s.changedAt.Before(cutoff) {
			s.isSettled = true
			r.changed = append(r.changed, k)
		}
	}
}

// tidy deletes expired records, also for directors that have learned of them late.
func (r *Records) tidy() {
	now := time.Now()
	if now.Sub(r.tidiedAt) < sweepInterval {
		return
	}
	r.tidiedAt = now
	for k, s := range r.all() {
		if s.isExpiring() && now.After(s.Stored.Expires()) {
			r.set(k, nil, 0, offered)
		}
	}
	r.forgetDeleted(deletionMemory)
}

// forgetDeleted drops the slots of the records that have been deleted for at least some time.
func (r *Records) forgetDeleted(after time.Duration) {
	for k, s := range r.all() {
		isDeleted := s.Unsent == nil && s.Revision == 0
		if !isDeleted || time.Since(s.changedAt) < after {
			continue
		}
		delete(r.topics[k.Topic], k.Name)
		if len(r.topics[k.Topic]) == 0 {
			delete(r.topics, k.Topic)
		}
		r.g.Saver.Save(r.path(k), nil)
	}
}
