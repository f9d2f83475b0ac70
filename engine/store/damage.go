package store

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// allState tells an operator what is lost with the whole state file.
const allState = "all drains, maintenance, weights, added servers, yields, store values, service ownership, " +
	"job runs, dashboard and API keys, saved policies and the event history"

// A damage lists the unusable parts of a state file that is otherwise readable.
type damage struct {
	// unreadable has the entries that could not be parsed.
	unreadable []entry

	// untrusted has the entries that were dropped because other users could have written them.
	untrusted []entry

	// undecryptable has the entries that were encrypted with another key.
	undecryptable []entry

	// altered is true if the content of the file does not match its checksum.
	altered bool
}

// text tells an operator what was lost and why, or is empty if nothing was. It leaves out the undecryptable entries,
// which the right encryption key can still recover.
func (d damage) text() string {
	var all []string
	if len(d.unreadable) > 0 {
		all = append(all, "state.db has damaged records, so LuaVS forgot "+describeEntries(d.unreadable))
	} else if d.altered {
		all = append(all, "state.db does not match its checksum, "+
			"so any drain, maintenance, weight or store value may be wrong or missing")
	}
	if len(d.untrusted) > 0 {
		all = append(all, "other users could write state.db, so LuaVS forgot "+describeEntries(d.untrusted))
	}
	return strings.Join(all, "; ")
}

func describeEntries(entries []entry) string {
	var all []string
	for _, e := range entries {
		all = append(all, e.description())
	}
	slices.Sort(all)
	all = slices.Compact(all)
	return history.List(all, len(all))
}

// description tells an operator what is lost with an entry. Keys are truncated, because a damaged one may have any
// length.
func (e entry) description() string {
	owner, name, _ := strings.Cut(e.key, keySeparator)
	switch e.bucket {
	case bucketServices:
		return fmt.Sprintf("the drains, maintenance, weights and added servers of %.80q", e.key)
	case bucketValues:
		return fmt.Sprintf("the store value %.80q of %.200q", name, owner)
	case bucketVersions:
		return fmt.Sprintf("the last good version of %.200q", e.key)
	}
	return fmt.Sprintf("%.80q records", owner)
}

// dropUnreadable forgets one damaged entry. The others remain in use.
func (s *Store) dropUnreadable(e entry) {
	s.damage.unreadable = append(s.damage.unreadable, e)
	delete(s.desired, e)
}

// checkRecords drops the records that are not valid JSON, so that the loss is reported here and not left to their
// owners.
func (s *Store) checkRecords() {
	for e, text := range s.desired {
		if e.bucket == bucketRecords && !json.Valid(text) {
			s.dropUnreadable(e)
		}
	}
}

// checksumKey is the key in bucketMeta that holds the sum of the checksums of all entries. It is needed because bbolt
// does not notice damage within a key or a value. A sum can be updated without reading the unchanged entries. Releases
// before 0.3.0 drop it when they rewrite the file.
const checksumKey = "checksum"

// checksum returns the checksum of an entry with the given value. It is zero for a nil value, which means that the
// entry does not exist.
func (e entry) checksum(text []byte) uint32 {
	if text == nil {
		return 0
	}
	ofKey := crc32.ChecksumIEEE([]byte(e.bucket + e.key))
	return crc32.Update(ofKey, crc32.IEEETable, text)
}

func (c content) checksum() (sum uint32) {
	for e, text := range c {
		sum += e.checksum(text)
	}
	return sum
}

func checksumText(sum uint32) []byte { return fmt.Appendf(nil, "%08x", sum) }

// backupName returns a unique name under which to keep a file that is about to be replaced.
func backupName(path, why string) string {
	return path + "." + why + "-" + time.Now().UTC().Format("20060102T150405.000000Z")
}

// reportDamage reports what parse could not use. If that is a new loss, it keeps the original file under a second name,
// so that an operator can recover data from it.
func (s *Store) reportDamage(path string) error {
	backup := backupName(path, "old-key")
	if lost := s.damage.text(); lost != "" {
		backup = backupName(path, "damaged")
		s.reportLoss(lost + " (the old file is " + backup + ")")
	}
	if len(s.damage.undecryptable) > 0 {
		// Undecryptable entries stay in the file, so every start finds them again. They are reported only if the list
		// of unacknowledged losses does not have them yet.
		loss := "the key file was lost or changed, so LuaVS cannot decrypt " + describeEntries(s.damage.undecryptable)
		if !s.isReported(loss) {
			s.reportLoss(loss + " (the old key opens " + backup + ")")
		}
	}
	if len(s.newLosses) == 0 {
		return nil
	}

	// A hard link leaves the file in place, in case the process dies before it has written a new one. Renaming is the
	// fallback for file systems without links.
	if err := os.Link(path, backup); err != nil {
		return os.Rename(path, backup)
	}
	return nil
}
