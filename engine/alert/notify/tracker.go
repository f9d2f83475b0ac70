package notify

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"luavs/engine/model/problem"
)

// A [tracker] knows each reported problem by a short ID, which stays the same across restarts and releases.

// A problemID is a checksum of a [problem.Key]. It is short so that many fit into a notifier's saved state. Two
// problems with the same checksum count as one while both are open, so one of them may go unreported. With a thousand
// open problems, the chance of any such pair is about 1 in 10,000.
type problemID uint32

// idOf returns the ID of a problem. IDs are saved and are part of the keys that receivers know, so the ID of a problem
// must never change. The special cases keep the IDs that earlier releases gave to those problems. The field Owner of
// the key is what has the problem, such as a virtual server; it is unrelated to [model.Owner].
func idOf(key problem.Key) problemID {
	if key.Name.Kind().IsFinding {
		return problemID(checksum("finding " + string(key.Name)))
	}
	switch key.Name {
	case problem.ServerDown:
		return problemID(checksum(key.Owner + " " + key.Addr))
	case problem.ServiceAffected:
		if key.Part != escalationPart {
			return problemID(checksum(key.Owner))
		}
	case problem.Isolated:
		return problemID(checksum(string(key.Name)))
	}
	return problemID(checksum(fmt.Sprintf("%s %s %s %s", key.Name, key.Owner, key.Addr, key.Part)))
}

// A reportedProblem is a problem that was reported and has not been resolved. It is saved as JSON in the policy's
// key-value store, whose size is limited. If the alerts do not fit there, only the IDs are saved, and the alert is
// empty after a reload.
type reportedProblem struct {
	Alert

	// Reach is the largest number of virtual servers that a finding (a problem that luavs doctor detects) has affected.
	// A finding is reported again when it spreads to more.
	Reach int `json:"reach,omitempty"`

	// These are true once a report has found [problem.Problem.BelowQuorum] or [problem.Problem.FailingOpen]; see
	// [tracker.needsEscalation].
	WasBelowQuorum bool `json:"below_quorum,omitempty"`
	WasFailingOpen bool `json:"failing_open,omitempty"`

	// Undelivered is true if the message of a problem was due, and is not known to have arrived. A critical problem is
	// then reported even if it ends in the meantime. A warning is recorded like this only if it is also Unconfirmed.
	Undelivered bool `json:"owed,omitempty"`

	// Unconfirmed is true if a message about the start or the end of the problem may have arrived without a response.
	// It is also true if the start has arrived, but a later message about the problem is Undelivered.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

type problemSet map[problemID]reportedProblem

// A tracker holds the reported problems of one origin during a [report]. The origin is this director, its whole
// cluster, or its VRRP pair.
type tracker struct {
	scope  scope
	origin origin

	// saved has the problems as this director has last recorded them.
	saved problemSet

	// before has the problems that the receiver knew of before the report, and after has those that it will know of
	// once the report is delivered.
	before, after problemSet
}

// A scope says whose problems a tracker holds. It is part of the entries of the notification log.
type scope string

// These scopes pass from one director in charge to the next. Any other scope includes the name of its director.
const (
	pairScope    scope = "pair"
	clusterScope scope = "cluster"
)

// A problemRef says in which tracker a problem is recorded once it has been delivered, and under which ID.
type problemRef struct {
	Scope scope     `json:"ledger"`
	ID    problemID `json:"id"`
	Reach int       `json:"reach,omitempty"`

	WasBelowQuorum bool `json:"below_quorum,omitempty"`
	WasFailingOpen bool `json:"failing_open,omitempty"`

	// Election names the election that decides which director reports the problem, if there is one.
	Election string `json:"election,omitempty"`
}

func newTracker(name scope, from origin, saved problemSet) *tracker {
	t := &tracker{scope: name, origin: from, saved: saved, before: problemSet{}, after: problemSet{}}
	maps.Copy(t.before, saved)
	return t
}

// keyOf returns the key with which a problem was reported.
func (t *tracker) keyOf(id problemID) string {
	return cmp.Or(t.before[id].Key, t.origin.keyOf(id))
}

// refOf returns the reference to a problem that was reported.
func (t *tracker) refOf(id problemID) problemRef {
	return problemRef{Scope: t.scope, ID: id, Reach: t.before[id].Reach}
}

func (t *tracker) hasChanged() bool { return !maps.Equal(t.saved, t.after) }

func (t *tracker) wasReported(id problemID) bool {
	_, reported := t.before[id]
	return reported
}

func (t *tracker) staysReported(id problemID) bool {
	_, reported := t.after[id]
	return reported
}

// absent returns, in ascending order, the problems that were reported before and have not been added to after.
func (t *tracker) absent() []problemID {
	ids := slices.Sorted(maps.Keys(t.before))
	return slices.DeleteFunc(ids, t.staysReported)
}

// commonID returns the ID that a problem has on all directors, even if they keep the policies in different directories.
// The policies are [model.ProblemList.Policies].
func commonID(key problem.Key, policies map[string]bool) problemID {
	// Only the path of a policy has a directory, which recurs in the positions of its functions.
	dir, _ := filepath.Split(key.Owner)
	if dir != "" && key.Name.Kind().Joint {
		key.Owner = distinctEnd(key.Owner, policies)
		key.Part = strings.ReplaceAll(key.Part, dir, "")
	}
	return idOf(key)
}

// distinctEnd returns the file name of a path, with as many directories as it takes to tell it from the other policies.
func distinctEnd(path string, policies map[string]bool) string {
	dir, end := filepath.Split(path)
	for other := range policies {
		// A file further down is told apart by its subdirectory, so the root, which may differ between directors, stays out.
		if strings.HasPrefix(other, dir) {
			continue
		}
		for end != path && strings.HasSuffix("/"+other, "/"+end) {
			rest := strings.TrimSuffix(path, "/"+end)
			end = path[strings.LastIndex(rest, "/")+1:]
		}
	}
	return end
}
