package store

import (
	"context"
	"strings"
)

// Records are small values that one part of the daemon saves, such as the entries of the event history.
type Records struct {
	store  *Store
	prefix string
}

// Records returns the records of an owner. The store does not limit their number or size, so the owner must.
func (s *Store) Records(owner string) Records { return Records{store: s, prefix: owner + keySeparator} }

// Save saves a value as JSON, without waiting for the disk. The value is encoded later, so the caller must not change
// it afterwards. A nil value deletes the record.
func (r Records) Save(key string, value any) {
	r.store.put(entry{bucketRecords, r.prefix + key}, value)
}

// Sync waits until all changes are on the disk. See [Store.Sync].
func (r Records) Sync(ctx context.Context) error { return r.store.Sync(ctx) }

// Recall returns the owner's records as of the last write. Until the owner changes them, these are the records of the
// previous run. Recall may be called at any time, and does not wait for the disk.
func (r Records) Recall() map[string][]byte {
	r.store.desiredMu.Lock()
	defer r.store.desiredMu.Unlock()
	all := map[string][]byte{}
	for e, text := range r.store.desired {
		key, hasPrefix := strings.CutPrefix(e.key, r.prefix)
		if hasPrefix && e.bucket == bucketRecords {
			all[key] = text
		}
	}
	return all
}

// RecallOne is like [Records.Recall] for one key, and returns nil if it has no record. Its cost does not grow with the
// state, so every policy may call it.
func (r Records) RecallOne(key string) []byte {
	r.store.desiredMu.Lock()
	defer r.store.desiredMu.Unlock()
	return r.store.desired[entry{bucketRecords, r.prefix + key}]
}
