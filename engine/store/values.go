package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/engine/ha/cluster"
)

// Each policy has values of its own, which are limited in size, may expire, and survive reloads and restarts.

// These are the limits for the values of one policy, in bytes.
const (
	// MaxName limits a name.
	MaxName = 256

	// MaxValue limits one value as JSON.
	MaxValue = 64 << 10

	// MaxValues limits all names and values together, including a fixed overhead for each. The records that
	// LuaVS keeps for the policy have as much room again.
	MaxValues = 1 << 20
)

// valueOverhead is added to the size of each value, in bytes, so that MaxValues also limits their number.
const valueOverhead = 64

// sweepInterval is how often a write also removes the expired values. Nobody may ever read them again, as with those
// that a remedy has saved for servers that are gone.
const sweepInterval = time.Minute

// Values has the values that one policy has put into the module store, by name. Its methods may be
// called from any goroutine.
type Values struct {
	store  *Store
	policy string

	// decisionWatchers has the functions of [Values.WatchDecisions] as its keys.
	decisionWatchers sync.Map

	// mu guards the fields below.
	mu  sync.Mutex
	all map[string]value

	// size is the sum of [sizeOf] over the values of the policy, and ownSize that over the records of LuaVS.
	size, ownSize int

	// recordForms are those of [Values.DeclareRecords].
	recordForms []RecordForm

	// sweptAt is when the expired values were last removed.
	sweptAt time.Time

	// policyName is empty until [Store.Share] has settled it.
	policyName string

	// The values are replicated to other directors under topic in records, unless topic is empty.
	records *cluster.Records
	topic   string

	// formerTopic is the topic of inherited values, until the next call of [Store.Share].
	formerTopic string

	// inCluster is true if the replication goes through etcd, and not between the directors of a pair.
	inCluster bool
}

// A value is a JSON text with its expiry, in the form in which it is saved. A zero expiry means never.
type value struct {
	JSON    json.RawMessage `json:"value"`
	Expires time.Time       `json:"expires,omitzero"`
}

func (v value) isExpired(now time.Time) bool { return !v.Expires.IsZero() && !now.Before(v.Expires) }

// sizeOf returns what a value counts towards MaxValues, in bytes.
func sizeOf(name string, v value) int { return len(name) + len(v.JSON) + valueOverhead }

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
		return errors.New("a value needs a name")
	case len(name) > MaxName:
		return fmt.Errorf("the name is %d bytes long, want at most %d", len(name), MaxName)
	case len(text) > MaxValue:
		return fmt.Errorf("the value is %d bytes long as JSON, want at most %d", len(text), MaxValue)
	}
	v.mu.Lock()
	defer v.mu.Unlock()

	fresh := value{JSON: text, Expires: expires}
	old, exists := v.all[name]
	growth := sizeOf(name, fresh)
	if exists {
		growth -= sizeOf(name, old)
	}
	total := v.totalFor(name)
	if *total+growth > MaxValues || time.Since(v.sweptAt) >= sweepInterval {
		// The size of the old value was already subtracted from growth. Removing that value here, even if it has
		// expired, would subtract it twice.
		v.removeExpiredExcept(name)
	}
	if *total+growth > MaxValues {
		return fmt.Errorf("the values of this policy would be %d bytes long, want at most %d: "+
			"delete some, or give them a ttl", *total+growth, MaxValues)
	}

	isUnchanged := exists && bytes.Equal(old.JSON, text) && old.Expires.Equal(expires)
	if isUnchanged {
		return nil
	}
	v.replace(name, fresh)
	if !exists && strings.HasPrefix(name, RosterPrefix) {
		// A new director may not have heard from the others yet. Their state depends on their roster, so that must win.
		v.reconcile(name)
		return nil
	}
	v.publish(name, fresh)
	return nil
}

// replace sets a value in memory and in the file, without checking limits or replicating it. The caller holds mu.
func (v *Values) replace(name string, fresh value) {
	total := v.totalFor(name)
	if old, exists := v.all[name]; exists {
		*total -= sizeOf(name, old)
	}
	v.all[name] = fresh
	*total += sizeOf(name, fresh)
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

// Names returns the names with a prefix, sorted. It omits those under [RosterPrefix] and [PausePrefix], which a
// policy that walks or clears its store does not expect.
func (v *Values) Names(prefix string) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.removeExpiredExcept("")
	var names []string
	for _, name := range slices.Sorted(maps.Keys(v.all)) {
		isHidden := strings.HasPrefix(name, RosterPrefix) || strings.HasPrefix(name, PausePrefix)
		if strings.HasPrefix(name, prefix) && !isHidden {
			names = append(names, name)
		}
	}
	return names
}

// removeExpiredExcept removes the expired values, except the one named keep, which may be empty. The caller holds mu.
func (v *Values) removeExpiredExcept(keep string) {
	now := time.Now()
	v.sweptAt = now
	for name, old := range v.all {
		if name != keep && old.isExpired(now) {
			v.remove(name)
		}
	}
}

// remove deletes an existing value from memory and from the file, without replicating that. The caller holds mu.
func (v *Values) remove(name string) {
	*v.totalFor(name) -= sizeOf(name, v.all[name])
	delete(v.all, name)
	v.store.put(v.entry(name), nil)
}

func (v *Values) removeAll() {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name := range v.all {
		v.remove(name)
	}
}

func (v *Values) entry(name string) entry { return entry{bucketValues, v.policy + keySeparator + name} }

// KeepOnly deletes the values and versions of all other policies.
func (s *Store) KeepOnly(policies []string) {
	s.keepVersionsOnly(policies)
	s.mu.Lock()
	var obsolete []*Values
	for name, v := range s.values {
		if !slices.Contains(policies, name) {
			obsolete = append(obsolete, v)
		}
	}
	s.mu.Unlock()

	// Removing a value takes s.mu, so that lock must be released first.
	for _, v := range obsolete {
		v.removeAll()
	}
}

// loadValues reads the values from the content of the state file.
func (s *Store) loadValues() {
	for e, text := range s.desired {
		if e.bucket != bucketValues {
			continue
		}
		policy, name, hasName := strings.Cut(e.key, keySeparator)
		var v value
		err := json.Unmarshal(text, &v)
		if err != nil || !hasName {
			s.dropUnreadable(e)
			continue
		}
		if v.isExpired(time.Now()) {
			delete(s.desired, e)
			continue
		}
		values := s.Values(policy)
		values.all[name] = v
		*values.totalFor(name) += sizeOf(name, v)
	}
}

// LuaVS keeps its own records among the values of a policy, where earlier releases and other directors expect them. They
// are hidden from the policy, and have room of their own, so that a policy can clear or fill its store.

// reservedPrefixes begin the names of the records that this package defines.
var reservedPrefixes = []string{AlertPrefix, WindowPrefix, PausePrefix, RosterPrefix}

// A RecordForm recognises the records of one part of LuaVS by their names. It returns the prefix that lists a record, or
// "" for any other name. It must test the whole name, so that a policy can use one that only begins like a record's.
type RecordForm func(name string) (prefix string)

// DeclareRecords says which values are records of higher layers, in place of any earlier declaration. It also applies to
// the values that exist, and changes nothing that is saved or replicated.
func (v *Values) DeclareRecords(forms ...RecordForm) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.recordForms = slices.Clone(forms)
	v.size, v.ownSize = 0, 0
	for name, saved := range v.all {
		*v.totalFor(name) += sizeOf(name, saved)
	}
}

// ownPrefix returns the prefix that lists a record of LuaVS, or "" if the name belongs to the policy. The caller holds mu.
func (v *Values) ownPrefix(name string) string {
	for _, prefix := range reservedPrefixes {
		if strings.HasPrefix(name, prefix) {
			return prefix
		}
	}
	for _, prefixOf := range v.recordForms {
		prefix := prefixOf(name)
		if prefix != "" {
			return prefix
		}
	}
	return ""
}

// VisibleNames is like [Values.Names], but omits the records of LuaVS, so that a policy can clear its store. The Lua
// library, and any copy that a user has made of it, still finds its records by their full prefix.
func (v *Values) VisibleNames(prefix string) []string {
	names := v.Names(prefix)
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.DeleteFunc(names, func(name string) bool { return len(prefix) < len(v.ownPrefix(name)) })
}

// totalFor returns the size to which a value counts. The caller holds mu.
func (v *Values) totalFor(name string) *int {
	if v.ownPrefix(name) != "" {
		return &v.ownSize
	}
	return &v.size
}
