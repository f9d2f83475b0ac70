package state

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"
)

// MaxVersions bounds the versions of all policies together, in bytes as JSON. With them, the
// state file stays far below maxFile.
const MaxVersions = 64 << 20

// A Version is the text of a policy file that was applied, with the files that it read.
type Version struct {
	Text  []byte            `json:"text"`
	Files map[string][]byte `json:"files,omitempty"` // by name, as the policy calls them; nil: missing
	Since time.Time         `json:"since"`           // when it was applied first

	// Followed has the values of data.follow that it used. Releases before 0.3.0 ignore it.
	Followed json.RawMessage `json:"followed,omitempty"`
}

// KeepVersion saves the last good version of a policy in place of an older one. Nil deletes it.
// After an error none is saved, because the older one is no longer the last good one.
func (s *Store) KeepVersion(policy string, v *Version) error {
	if !s.Lasts() {
		return nil
	}
	e := entry{versions, policy}
	if v == nil {
		s.setVersionSize(policy, 0)
		s.put(e, nil)
		return nil
	}
	text, err := json.Marshal(v)
	if err == nil && !s.setVersionSize(policy, len(text)) {
		err = fmt.Errorf("the sources of all policies, with the files that they read, would be over %d bytes", MaxVersions)
	}
	if err != nil {
		s.put(e, nil)
		return err
	}
	s.put(e, seal(text))
	return nil
}

// setVersionSize records the size of a version, 0 for none. It reports whether there is room for
// it; without room it records none.
func (s *Store) setVersionSize(policy string, size int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.versionSizes, policy)
	total := size
	for _, other := range s.versionSizes {
		total += other
	}
	if size > 0 && total <= MaxVersions {
		s.versionSizes[policy] = size
	}
	return total <= MaxVersions
}

// RecallVersions returns the versions that the state file had when the store was opened, by
// policy. A second call returns nil.
func (s *Store) RecallVersions() map[string]Version {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.oldVersions
	s.oldVersions = nil
	return old
}

// loadVersions reads the versions in the state file.
func (s *Store) loadVersions() {
	s.oldVersions, s.versionSizes = map[string]Version{}, map[string]int{}
	for e, text := range s.desired {
		if e.bucket != versions {
			continue
		}
		var saved sealed
		if err := json.Unmarshal(text, &saved); err != nil {
			s.dropUnreadable(e)
			continue
		}
		v, ok := saved.open()
		if !ok && s.damage.altered && s.unsavedKey == nil {
			s.dropUnreadable(e)
			continue
		}
		if !ok {
			s.log.Warn("last good version of a policy was saved with another key; ignoring it", "policy", e.key)
			s.damage.locked = append(s.damage.locked, e)
			s.versionSizes[e.key] = len(text) // it stays in the file, because the key may come back
			continue
		}
		if saved.Sealed == nil {
			s.desired[e] = seal(text)
		}
		s.oldVersions[e.key], s.versionSizes[e.key] = v, len(text)
	}
}

// dropUntrusted deletes all versions and records if other users could write the state file: the daemon
// would run their code, and accept their keys.
func (s *Store) dropUntrusted(path string) {
	info, err := os.Stat(path)
	if err != nil || onlyOurs(info) {
		return
	}
	for e := range s.desired {
		if e.bucket == records || e.bucket == versions {
			s.damage.untrusted = append(s.damage.untrusted, e)
			delete(s.desired, e)
		}
	}
	if len(s.oldVersions) > 0 {
		s.log.Warn("state file could be written by other users; ignoring the policy texts in it", "file", path)
	}
	clear(s.oldVersions)
	clear(s.versionSizes)
}

// onlyOurs reports whether no other user than this one and root could write a file.
func onlyOurs(info fs.FileInfo) bool {
	owner := int(info.Sys().(*syscall.Stat_t).Uid)
	return info.Mode()&0o022 == 0 && (owner == 0 || owner == os.Geteuid())
}

// keepVersionsOnly deletes the versions of all policies but some.
func (s *Store) keepVersionsOnly(policies []string) {
	s.mu.Lock()
	known := slices.Collect(maps.Keys(s.versionSizes))
	s.mu.Unlock()
	for _, policy := range known {
		if !slices.Contains(policies, policy) {
			s.KeepVersion(policy, nil)
		}
	}
}
