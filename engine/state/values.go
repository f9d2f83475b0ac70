package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/engine/share"
)

// Limits of the values of one policy.
const (
	MaxName   = 256      // bytes of a name
	MaxValue  = 64 << 10 // bytes of a value as JSON
	MaxValues = 1 << 20  // bytes of all names and values, with perValue for each
)

// perValue is added to the size of each value, in bytes. So their number is limited, too.
const perValue = 64

// Values has the values that one policy has put into the module store, by name. Its methods may be
// called from any goroutine.
type Values struct {
	store  *Store
	policy string

	mu      sync.Mutex
	all     map[string]value
	size    int
	records *share.Records
	topic   string // in records; empty: the values are not shared

	inCluster bool // they are shared through etcd
}

// value is a value with its expiry.
type value struct {
	JSON    json.RawMessage `json:"value"`
	Expires time.Time       `json:"expires,omitzero"` // zero: never
}

func (v value) isExpired(now time.Time) bool { return !v.Expires.IsZero() && !now.Before(v.Expires) }

// sizeOf returns what a value counts towards MaxValues, in bytes.
func sizeOf(name string, v value) int { return len(name) + len(v.JSON) + perValue }

// Values returns the values of a policy. It returns the same pointer each time.
func (s *Store) Values(policy string) *Values {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.values[policy]
	if v == nil {
		v = &Values{store: s, policy: policy, all: map[string]value{}}
		s.values[policy] = v
	}
	return v
}

// Get returns a value as JSON. It returns false if there is none, or if it has expired.
func (v *Values) Get(name string) ([]byte, bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	found, ok := v.all[name]
	if ok && found.isExpired(time.Now()) {
		v.remove(name)
		return nil, false
	}
	return found.JSON, ok
}

// Set saves a value, which must be valid JSON, in place of an older one of the same name. It expires
// at the given time; the zero time means never. Set returns an error if a limit is exceeded.
func (v *Values) Set(name string, text []byte, expires time.Time) error {
	switch {
	case name == "":
		return fmt.Errorf("a value needs a name")
	case len(name) > MaxName:
		return fmt.Errorf("the name is %d bytes long, want at most %d", len(name), MaxName)
	case len(text) > MaxValue:
		return fmt.Errorf("the value is %d bytes long as JSON, want at most %d", len(text), MaxValue)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	fresh, growth := value{text, expires}, 0
	old, exists := v.all[name]
	if exists {
		growth = -sizeOf(name, old)
	}
	growth += sizeOf(name, fresh)
	if v.size+growth > MaxValues {
		v.removeExpired(name)
	}
	if v.size+growth > MaxValues {
		return fmt.Errorf("the values of this policy would be %d bytes long, want at most %d: delete some, or give them a ttl", v.size+growth, MaxValues)
	}
	if !exists || !bytes.Equal(old.JSON, text) || !old.Expires.Equal(expires) {
		v.replace(name, fresh)
		v.publish(name, fresh)
	}
	return nil
}

func (v *Values) replace(name string, fresh value) {
	if old, exists := v.all[name]; exists {
		v.size -= sizeOf(name, old)
	}
	v.all[name] = fresh
	v.size += sizeOf(name, fresh)
	v.store.put(v.entry(name), fresh)
}

// Delete deletes a value. It reports whether there was one that had not expired.
func (v *Values) Delete(name string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	old, exists := v.all[name]
	if exists {
		v.remove(name)
		v.publish(name, value{})
	}
	return exists && !old.isExpired(time.Now())
}

// Names returns the names with a prefix, sorted.
func (v *Values) Names(prefix string) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.removeExpired("")
	var names []string
	for _, name := range slices.Sorted(maps.Keys(v.all)) {
		if strings.HasPrefix(name, prefix) {
			names = append(names, name)
		}
	}
	return names
}

// removeExpired removes the expired values, except the one called keep.
func (v *Values) removeExpired(keep string) {
	now := time.Now()
	for name, old := range v.all {
		if name != keep && old.isExpired(now) {
			v.remove(name)
		}
	}
}

func (v *Values) remove(name string) {
	v.size -= sizeOf(name, v.all[name])
	delete(v.all, name)
	v.store.put(v.entry(name), nil)
}

func (v *Values) entry(name string) entry { return entry{values, v.policy + "\x00" + name} }

// KeepOnly deletes the values and versions of all other policies.
func (s *Store) KeepOnly(policies []string) {
	s.keepVersionsOnly(policies)
	s.mu.Lock()
	var gone []*Values
	for name, v := range s.values {
		if !slices.Contains(policies, name) {
			gone = append(gone, v)
		}
	}
	s.mu.Unlock()
	for _, v := range gone {
		v.mu.Lock()
		for name := range v.all {
			v.remove(name)
		}
		v.mu.Unlock()
	}
}

// loadValues reads the values from the content of the state file.
func (s *Store) loadValues() {
	for e, text := range s.desired {
		if e.bucket != values {
			continue
		}
		policy, name, ok := strings.Cut(e.key, "\x00")
		var v value
		if err := json.Unmarshal(text, &v); err != nil || !ok {
			s.dropUnreadable(e)
			continue
		}
		if v.isExpired(time.Now()) {
			delete(s.desired, e)
			continue
		}
		of := s.Values(policy)
		of.all[name] = v
		of.size += sizeOf(name, v)
	}
}
