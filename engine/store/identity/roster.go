package identity

import (
	"bytes"
	"sync"
	"time"

	"luavs/engine/store"
)

// A roster has the declarations of one kind in one version of a policy, and their keys.
//
// Keys depend on the edits that a director has seen, but directors must agree on those of a shared kind. Each therefore
// adopts the published keys of its declarations. It publishes only when a policy becomes active or a collision needs a
// new key, so directors never take turns at overruling each other.
type roster struct {
	declared []*Declaration

	// mu guards the fields below, which are zero until the policy becomes active.
	mu      sync.Mutex
	kind    Kind
	values  *store.Values
	current list

	// inUse has the keys of the declarations, for [Set.LateKey].
	inUse keySet

	// published is the published list as it was last read or written.
	published []byte

	// isNew is true if the director had no saved list, until it reads a published one.
	isNew bool
}

func (r *roster) localName() string     { return store.LocalRosterPrefix + kinds[r.kind].name }
func (r *roster) publishedName() string { return store.RosterPrefix + kinds[r.kind].name }

// activate assigns the keys. They are valid even if they cannot be saved.
func (r *roster) activate(kind Kind, values *store.Values) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kind = kind
	r.values = values
	previous := r.load(r.localName())
	published := r.load(r.publishedName())
	r.isNew = len(previous.keys) == 0
	hasNews := len(published.keys) > 0 && !published.withoutRemoved().equals(previous.withoutRemoved())
	if hasNews {
		// The other director may have the file as it was before our edit, or as it is now.
		before, _ := previous.adopt(published, r.isNew)
		now, _ := before.next(r.declared).adopt(published, r.isNew)
		r.use(now)
		r.isNew = false
	} else {
		r.use(previous.next(r.declared))
	}
	if len(r.current.keys) == 0 {
		return nil
	}

	err := r.save(r.localName(), r.current.encode())
	if err != nil || !kinds[r.kind].isShared {
		return err
	}
	return r.publishOver(published)
}

func (r *roster) publishOver(published list) error {
	r.published = r.current.publishedOver(published).encode()
	return r.save(r.publishedName(), r.published)
}

// adoptPublished follows a change of the published list. The caller holds mu.
func (r *roster) adoptPublished() {
	text, _ := r.values.Get(r.publishedName())
	if bytes.Equal(text, r.published) {
		return
	}
	// A replaced policy that is still finishing must not overwrite the list of its successor.
	isLatest := r.load(r.localName()).equals(r.current)
	published := decode(text)
	adopted, hasNewKey := r.current.adopt(published, r.isNew)
	r.use(adopted)
	r.published = text
	r.isNew = false
	if !isLatest {
		return
	}

	// If the store is full, the next version of the policy adopts the keys again.
	_ = r.save(r.localName(), r.current.encode())
	if hasNewKey {
		_ = r.publishOver(published)
	}
}

func (r *roster) use(l list) {
	r.current = l
	r.inUse = keysOf(l.withoutRemoved())
}

func (r *roster) hasKey(family, key string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.inUse[familyKey{hash(family), key}]
}

func (r *roster) load(name string) list {
	text, _ := r.values.Get(name)
	return decode(text)
}

func (r *roster) save(name string, text []byte) error {
	var noExpiry time.Time
	return r.values.Set(name, text, noExpiry)
}

func (r *roster) keyOf(d *Declaration) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.values == nil {
		return d.DefaultKey
	}
	if kinds[r.kind].isShared {
		r.adoptPublished()
	}
	return r.current.keys[d.index]
}
