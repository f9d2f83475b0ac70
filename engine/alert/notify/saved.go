package notify

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/store"
)

// A notifier saves what it cannot rebuild in its policy's store, under keys that begin with [Notifier.Key].

const (
	// maxSavedIDs is the number of problem IDs that fit into one value of the store.
	maxSavedIDs = 12_000

	// maxSavedAlerts limits the saved alerts, in bytes, because the policy needs room in its store too.
	maxSavedAlerts = 24 << 10

	// idSize is the size of a saved problemID, in bytes.
	idSize = 4

	// renewalInterval is how often a running notifier postpones the expiry of its saved values.
	renewalInterval = 24 * time.Hour
)

// These are the names of the values that a notifier saves besides its problems; see [Notifier.ownKey].
const (
	notesName   = "notes"
	failureName = "failure"
	backlogName = "backlog"
	fileName    = "file"
	refreshName = "refresh"
)

func (n *Notifier) storedValues() *store.Values { return n.env.Store.Values(n.env.Policy) }

// save puts a value into the store of the policy, as JSON.
func (n *Notifier) save(key string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return n.saveJSON(key, text)
}

// saveJSON stores a value that expires after a month, so that a notifier that was removed from the policy leaves
// nothing behind. As long as the notifier runs, [Notifier.renewSavedIfDue] keeps the value from expiring.
func (n *Notifier) saveJSON(key string, text []byte) error {
	inOneMonth := time.Now().AddDate(0, 1, 0)
	return n.storedValues().Set(key, text, inOneMonth)
}

// renewSavedIfDue saves the notifier's values again, at the first run and then once a day. Otherwise a problem that
// stays open for a month would be forgotten, and a reload would repeat its message or lose its resolution.
func (n *Notifier) renewSavedIfDue(director string) error {
	if time.Now().Before(n.nextRenewal) {
		return nil
	}
	n.nextRenewal = time.Now().Add(renewalInterval)

	// The lock keeps Add from saving a note between the reading and the writing below, which would lose that note.
	n.mu.Lock()
	defer n.mu.Unlock()
	var errs []error
	for _, key := range n.writableKeys(director) {
		text, exists := n.storedValues().Get(key)
		if exists {
			errs = append(errs, n.saveJSON(key, text))
		}
	}
	return errors.Join(errs...)
}

// writableKeys returns the keys under which the notifier saves values on this director. A shared store also has those
// of other directors, which must expire if their director is gone.
func (n *Notifier) writableKeys(director string) []string {
	problemKeys := []string{n.ownProblemsKey(director), n.pairProblemsKey(director)}
	if !n.responsibility.isStandby() {
		problemKeys = append(problemKeys, n.sharedProblemsKey())
	}

	keys := []string{n.ownKey(notesName), n.ownKey(failureName), n.ownKey(backlogName), n.ownKey(fileName)}
	for _, key := range problemKeys {
		keys = append(keys, key, alertsKey(key))
	}
	return keys
}

func (n *Notifier) deleteSaved(key string) { n.storedValues().Delete(key) }

// load reads a saved value into target. If the value is missing or is not JSON, target stays as it is. The error is
// ignored because the notifier must keep working without its history, even if it then repeats a message.
func (n *Notifier) load(key string, target any) {
	text, _ := n.storedValues().Get(key)
	_ = json.Unmarshal(text, target)
}

// ownKey returns the key of a value that belongs to this director alone, even if other directors share the store.
func (n *Notifier) ownKey(name string) string {
	if n.isShared() {
		name += " of " + n.env.Candidate.Group.Name
	}
	return n.Key() + " " + name
}

// alertsKey returns the key of the alerts that belong to the problem IDs under problemsKey.
func alertsKey(problemsKey string) string { return problemsKey + " alerts" }

// saveProblems saves reported problems as two values: their packed IDs, and as many of their alerts as fit. The ID is
// enough to keep a problem from being reported twice, and the alert is needed to name it when it is resolved.
func (n *Notifier) saveProblems(key string, reported problemSet) error {
	if len(reported) == 0 {
		n.deleteSaved(key)
		n.deleteSaved(alertsKey(key))
		return nil
	}

	var packedIDs []byte
	alerts := problemSet{}
	alertsSize := 0
	ids := inSavingOrder(reported)
	for _, id := range ids[:min(len(ids), maxSavedIDs)] {
		p := reported[id]
		// Marshal cannot fail for a struct of strings, numbers and booleans.
		text, _ := json.Marshal(p)
		alertsSize += len(text)
		if alertsSize <= maxSavedAlerts {
			alerts[id] = p
		} else if p.Undelivered {
			// This problem has not been delivered yet. Only its alert records that, so its ID alone would make it look
			// delivered after a reload.
			continue
		}
		packedIDs = binary.BigEndian.AppendUint32(packedIDs, uint32(id))
	}
	idsErr := n.save(key, packedIDs)
	alertsErr := n.save(alertsKey(key), alerts)
	return errors.Join(idsErr, alertsErr)
}

// inSavingOrder returns the IDs of some problems. Outages come last, because [resolver.savedAlert] can rebuild their
// alerts, while any other alert that does not fit may be resolved with the wrong key.
func inSavingOrder(reported problemSet) []problemID {
	var others, outages []problemID
	for _, id := range slices.Sorted(maps.Keys(reported)) {
		if reported[id].isAboutOutage() {
			outages = append(outages, id)
		} else {
			others = append(others, id)
		}
	}
	return append(others, outages...)
}

// savedProblems returns what saveProblems has saved. The result is never nil.
func (n *Notifier) savedProblems(key string) problemSet {
	var packedIDs []byte
	var alerts problemSet
	n.load(key, &packedIDs)
	n.load(alertsKey(key), &alerts)

	reported := problemSet{}
	for len(packedIDs) >= idSize {
		id := problemID(binary.BigEndian.Uint32(packedIDs))
		reported[id] = alerts[id]
		packedIDs = packedIDs[idSize:]
	}
	return reported
}

// sharedProblemsKey returns the key of the problems of servers, which is the same on all directors of a cluster.
func (n *Notifier) sharedProblemsKey() string { return n.Key() }

// ownProblemsKey returns the key of the problems that a director reports for itself.
func (n *Notifier) ownProblemsKey(director string) string {
	return n.Key() + " problems of " + director
}

// pairProblemsKey returns the key of the problems that a director has reported as a VRRP master.
func (n *Notifier) pairProblemsKey(director string) string {
	return n.Key() + " pair problems of " + director
}

// savedOwnProblems returns the problems that a director has reported for itself. Releases before 0.4.0 saved findings
// (the problems that luavs doctor detects) under a separate key, so it migrates those.
func (n *Notifier) savedOwnProblems(director string) problemSet {
	key := n.ownProblemsKey(director)
	reported := n.savedProblems(key)

	legacyKey := n.Key() + " findings of " + director
	var reachByFinding map[problem.Name]int
	n.load(legacyKey, &reachByFinding)
	if len(reachByFinding) == 0 {
		return reported
	}
	for name, reach := range reachByFinding {
		p := problem.Problem{Name: name, Severity: problem.Critical}
		reported[idOf(p.Key())] = reportedProblem{Alert: n.ownOrigin().alertFor(p), Reach: reach}
	}
	// If saving fails, the old value stays, and the next version of the policy migrates it again.
	if err := n.saveProblems(key, reported); err == nil {
		n.deleteSaved(legacyKey)
	}
	return reported
}

// recordName matches the start of a notifier's key in the store: its kind and the checksum of its receiver, followed by
// its number among the notifiers that have both in common.
var recordName = regexp.MustCompile(`^(notify\.\w+ [\da-f]{8} )\d`)

// RecordPrefix is the [store.RecordForm] of the records that notifiers keep in a policy's store.
func RecordPrefix(name string) string {
	match := recordName.FindStringSubmatch(name)
	if match == nil {
		return ""
	}
	return match[1]
}
