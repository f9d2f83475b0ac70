package store

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"luavs/internal/secret"
)

// The last good version of each policy is saved for a start at which its file has errors. It is encrypted, because
// policies contain passwords.

// MaxVersions limits the saved versions of all policies together, in bytes as JSON. It keeps the state file far below
// the size at which [Open] would reject it.
const MaxVersions = 64 << 20

// A Version is the text of a policy file that was applied, with the files that it read. The daemon falls back on it if
// the file has errors at the next start.
type Version struct {
	Text []byte `json:"text"`

	// Files has the files that the policy read, under the names that it used. A nil content means that the file was
	// missing.
	Files map[string][]byte `json:"files,omitempty"`

	// Since is when this version was first applied.
	Since time.Time `json:"since"`

	// Followed has the values of data.follow that the policy used.
	Followed json.RawMessage `json:"followed,omitempty"`
}

// SaveVersion saves the last good version of a policy in place of an older one. Nil deletes it. An error also deletes
// the older version, because that is no longer the last good one.
func (s *Store) SaveVersion(policy string, v *Version) error {
	if !s.Lasts() {
		return nil
	}
	e := entry{bucketVersions, policy}
	if v == nil {
		s.setVersionSize(policy, 0)
		s.put(e, nil)
		return nil
	}

	text, err := json.Marshal(v)
	if err != nil {
		s.put(e, nil)
		return err
	}
	fits := s.setVersionSize(policy, len(text))
	if !fits {
		s.put(e, nil)
		return fmt.Errorf("the sources of all policies, with the files that they read, would be over %d bytes",
			MaxVersions)
	}
	s.put(e, seal(text))
	return nil
}

// setVersionSize records the size of a policy's version, or zero if it has none. It reports whether all versions fit
// into MaxVersions. If they do not, the policy is recorded as having no version.
func (s *Store) setVersionSize(policy string, size int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.versionsTotal -= s.versionSizes[policy]
	delete(s.versionSizes, policy)
	fits := s.versionsTotal+size <= MaxVersions
	if size > 0 && fits {
		s.versionSizes[policy] = size
		s.versionsTotal += size
	}
	return fits
}

// RecallVersions returns the versions that the state file had when the store was opened, by
// policy. A second call returns nil.
func (s *Store) RecallVersions() map[string]Version {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.versionsAtOpen
	s.versionsAtOpen = nil
	return old
}

// loadVersions decrypts the saved versions for [Store.RecallVersions].
func (s *Store) loadVersions() {
	s.versionsAtOpen = map[string]Version{}
	s.versionSizes, s.versionsTotal = map[string]int{}, 0
	for e, text := range s.desired {
		if e.bucket == bucketVersions {
			s.loadVersion(e, text)
		}
	}
}

func (s *Store) loadVersion(e entry, text []byte) {
	policy := e.key
	var saved sealedVersion
	if err := json.Unmarshal(text, &saved); err != nil || saved.Sealed == nil {
		s.dropUnreadable(e)
		return
	}

	version, ok := saved.unseal()
	// Decryption fails in the same way for damaged data and for a wrong key. If the key file exists and the checksum of
	// the state file is wrong, damage is the likely cause.
	isDamaged := !ok && s.damage.altered && !s.isKeyUnsaved
	if isDamaged {
		s.dropUnreadable(e)
		return
	}
	s.versionSizes[policy] = len(text)
	s.versionsTotal += len(text)
	if !ok {
		// The entry stays in the file, because an operator may restore the key.
		s.log.Warn("last good version of a policy was saved with another key; ignoring it", "policy", policy,
			"fix", "if you need that version, restore both state.db and key in the --state directory")
		s.damage.undecryptable = append(s.damage.undecryptable, e)
		return
	}
	s.versionsAtOpen[policy] = version
}

// dropUntrusted deletes all versions and records if other users could write the state file. The daemon would otherwise
// run Lua code that they have planted, and accept their API keys.
func (s *Store) dropUntrusted(path string) {
	info, err := os.Stat(path)
	if err != nil || isWritableOnlyByUs(info) {
		return
	}
	for e := range s.desired {
		if e.bucket == bucketRecords || e.bucket == bucketVersions {
			s.damage.untrusted = append(s.damage.untrusted, e)
			delete(s.desired, e)
		}
	}
	if len(s.versionsAtOpen) > 0 {
		s.log.Warn("state file could be written by other users; ignoring the policy texts in it", "file", path,
			"fix", "find out who changed the permissions in the --state directory")
	}
	clear(s.versionsAtOpen)
	clear(s.versionSizes)
	s.versionsTotal = 0
}

// isWritableOnlyByUs reports whether only the user of this process and root can write a file.
func isWritableOnlyByUs(info fs.FileInfo) bool {
	const groupOrOtherWrite = 0o022
	owner := int(info.Sys().(*syscall.Stat_t).Uid)
	hasTrustedOwner := owner == 0 || owner == os.Geteuid()
	return hasTrustedOwner && info.Mode()&groupOrOtherWrite == 0
}

// keepVersionsOnly deletes the versions of all policies except the given ones.
func (s *Store) keepVersionsOnly(policies []string) {
	s.mu.Lock()
	known := slices.Collect(maps.Keys(s.versionSizes))
	s.mu.Unlock()
	for _, policy := range known {
		if !slices.Contains(policies, policy) {
			s.SaveVersion(policy, nil)
		}
	}
}

// A sealedVersion is a [Version] in the state file. It is encrypted, because policies contain passwords.
type sealedVersion struct {
	Sealed []byte `json:"sealed"`
}

// seal encrypts the JSON of a [Version].
func seal(version []byte) sealedVersion { return sealedVersion{secret.Seal(version)} }

// unseal returns the version. It returns false if the version is damaged, or was encrypted with another key.
func (s sealedVersion) unseal() (Version, bool) {
	text, err := secret.Unseal(s.Sealed)
	if err != nil {
		return Version{}, false
	}
	var v Version
	if err := json.Unmarshal(text, &v); err != nil {
		return Version{}, false
	}
	return v, true
}
