package cluster

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"sort"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

// A Vote is what the checks of one director say about a target. The zero Vote is a plain pass.
type Vote struct {
	Down     bool `json:"down,omitempty"`
	Degraded bool `json:"degraded,omitempty"`

	// Standby, Orphan and Busy are as in [check.Result].
	Standby bool `json:"standby,omitempty"`
	Orphan  bool `json:"orphan,omitempty"`
	Busy    bool `json:"busy,omitempty"`

	// ServerError and Broken are as in [check.Result]. Without them, a director believes the failure.
	ServerError bool `json:"server_error,omitempty"`
	Broken      bool `json:"broken,omitempty"`

	// RunID is as in [check.Result].
	RunID check.RunID `json:"run_id,omitempty"`

	// Contact is as in [check.Result].
	Contact check.Contact `json:"contact,omitempty"`

	// WithdrawnContact is as in [check.Result].
	WithdrawnContact check.Contact `json:"withdrawn_contact,omitempty"`

	Advice check.Advice `json:"advice,omitzero"`
	Cause  check.Cause  `json:"cause,omitempty"`
	Reason string       `json:"reason,omitempty"`
}

// State returns up or down, or unknown for no vote.
func (v *Vote) State() model.State {
	switch {
	case v == nil:
		return model.StateUnknown
	case v.Down:
		return model.StateDown
	}
	return model.StateUp
}

func (v *Vote) equal(other *Vote) bool {
	if v == other {
		return true
	}
	return v != nil && other != nil && *v == *other
}

// differsOnlyInWeight reports whether both votes are up, and neither takes the server out by its weight. They must
// be about the same run of the server, because one that has restarted no longer counts as promoted.
func (v *Vote) differsOnlyInWeight(o *Vote) bool {
	return v.keepsInRotation() && o.keepsInRotation() && v.RunID == o.RunID
}

func (v *Vote) keepsInRotation() bool {
	if v.State() != model.StateUp {
		return false
	}
	isAbsolute := v.Advice.Kind == check.SetWeight || v.Advice.Kind == check.ScaleWeight
	return !isAbsolute || v.Advice.Value != 0
}

// sanitize makes the vote of another director safe to display and to calculate with.
func (v *Vote) sanitize() {
	v.Cause = check.Cause(textfmt.OneLine(string(v.Cause)))
	v.Reason = textfmt.OneLine(v.Reason)
	v.Advice.Value = min(max(v.Advice.Value, math.MinInt32), math.MaxInt32)
}

// A ballot has the votes of one director on the targets of one bucket, equal ones together.
type ballot []block

// A block is a vote, and the targets that get it.
type block struct {
	*Vote

	// Targets has the [ballotKey.number] of each target, big-endian and in ascending order.
	Targets []byte `json:"targets"`
}

// numberSize is the size of a target's number in a block, in bytes.
const numberSize = 8

func (k block) has(target uint64) bool {
	_, found := sort.Find(len(k.Targets)/numberSize, func(i int) int {
		return cmp.Compare(target, binary.BigEndian.Uint64(k.Targets[i*numberSize:]))
	})
	return found
}

// maxBlocks is how many blocks of a ballot have reasons. It keeps a ballot within the limits of etcd.
const maxBlocks = 200

// with adds the vote on a target. Targets must be added in ascending order.
func (b ballot) with(target uint64, v Vote) ballot {
	if len(b) >= maxBlocks {
		v.Reason = ""
	}
	i := slices.IndexFunc(b, func(k block) bool { return *k.Vote == v })
	if i < 0 {
		i = len(b)
		b = append(b, block{Vote: new(v)})
	}
	b[i].Targets = binary.BigEndian.AppendUint64(b[i].Targets, target)
	return b
}

// find returns the vote on a target, or nil.
func (b ballot) find(target uint64) *Vote {
	for _, k := range b {
		if k.has(target) {
			return k.Vote
		}
	}
	return nil
}

// text returns the value of the ballot's key. It is nil for an empty ballot, which deletes the key.
func (b ballot) text() []byte {
	if len(b) == 0 {
		return nil
	}
	return encode(b)
}

// parseBallot returns the votes of another director, or none if the text is invalid.
func parseBallot(text []byte) ballot {
	var b ballot
	if err := json.Unmarshal(text, &b); err != nil {
		return nil
	}
	for i := range b {
		// A plain pass has no fields in JSON.
		if b[i].Vote == nil {
			b[i].Vote = new(Vote)
		}
		b[i].sanitize()
	}
	return b
}
