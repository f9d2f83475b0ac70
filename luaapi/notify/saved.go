package notify

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"time"

	"luavs/engine/model"
)

const (
	maxSaved       = 12_000   // problems; a value of the store holds so many
	maxSavedAlerts = 24 << 10 // bytes; the policy needs its store too
	idSize         = 4        // bytes
)

// save puts a value into the policy's store, where it expires some time after its notifier has gone.
// An empty value is deleted.
func (n *Notifier) save(key string, value any, empty bool) error {
	values := n.host.Store.Values(n.host.Name)
	if empty {
		values.Delete(key)
		return nil
	}
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return values.Set(key, text, time.Now().AddDate(0, 1, 0))
}

// load reads a saved value. Without one, it leaves the target as it is.
func (n *Notifier) load(key string, target any) {
	text, _ := n.host.Store.Values(n.host.Name).Get(key)
	json.Unmarshal(text, target)
}

// ownKey returns the key of a value that other directors, which share the store, must not use.
func (n *Notifier) ownKey(name string) string {
	if n.isShared() {
		name += " of " + n.host.Candidate.Group.Name
	}
	return n.id + " " + name
}

// saveProblems saves the IDs of problems, and as many of their alerts as fit.
func (n *Notifier) saveProblems(key string, open problems) error {
	var packed []byte
	alerts, size := problems{}, 0
	ids := slices.Sorted(maps.Keys(open))
	for _, id := range ids[:min(len(ids), maxSaved)] {
		text, _ := json.Marshal(open[id]) // strings always can be
		size += len(text)
		if size <= maxSavedAlerts {
			alerts[id] = open[id]
		} else if open[id].Owed {
			continue // its ID alone would say that it was delivered
		}
		packed = binary.BigEndian.AppendUint32(packed, uint32(id))
	}
	return errors.Join(n.save(key, packed, len(open) == 0), n.save(key+" alerts", alerts, len(open) == 0))
}

func (n *Notifier) savedProblems(key string) problems {
	var packed []byte
	var alerts problems
	n.load(key, &packed)
	n.load(key+" alerts", &alerts)
	told := problems{}
	for ; len(packed) >= idSize; packed = packed[idSize:] {
		id := problemID(binary.BigEndian.Uint32(packed))
		told[id] = alerts[id]
	}
	return told
}

// ownProblemsKey returns the key of the problems that a director reports for itself.
func (n *Notifier) ownProblemsKey(director string) string { return n.id + " problems of " + director }

// pairProblemsKey returns the key of the problems that a director has reported as a VRRP master.
func (n *Notifier) pairProblemsKey(director string) string {
	return n.id + " pair problems of " + director
}

// savedOwnProblems returns what a director has told of itself. It takes over the findings, which versions before 0.4.0
// saved apart, each with its reach.
func (n *Notifier) savedOwnProblems(director string) problems {
	told := n.savedProblems(n.ownProblemsKey(director))
	oldKey := n.id + " findings of " + director
	var reaches map[model.ProblemName]int
	n.load(oldKey, &reaches)
	for name, reach := range reaches {
		p := model.Problem{Name: name, Severity: model.Critical}
		id := idOf(p.Key())
		told[id] = toldProblem{alert: n.ownOrigin().identify(alertOf(p), id), Reach: reach}
	}
	if len(reaches) > 0 && n.saveProblems(n.ownProblemsKey(director), told) == nil {
		n.host.Store.Values(n.host.Name).Delete(oldKey)
	}
	return told
}
