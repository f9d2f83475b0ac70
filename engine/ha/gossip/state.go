package gossip

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// MaxState limits an encoded [State], in bytes. It is below the 20 MiB at which memberlist stops reading a message.
const MaxState = 16 << 20

// A State is all that a director tells its peers. Different releases meet here, so fields are added, and never
// renamed. A new kind of record needs a [Seen] of its own, or an older release would seem to have deleted them all.
type State struct {
	From    netip.AddrPort `json:"from"`
	Name    string         `json:"name"`
	Release string         `json:"release"`
	Writer  Writer         `json:"writer"`

	// Sequence orders the states of one writer.
	Sequence uint64 `json:"sequence"`
	Stopping bool   `json:"stopping,omitempty"`

	// Seen covers both overrides and values. SeenOverrides is ahead of it while values are on their way.
	Seen          Seen     `json:"seen,omitempty"`
	SeenOverrides Seen     `json:"seen_orders,omitempty"`
	Overrides     []Record `json:"orders,omitempty"`
	Values        []Record `json:"values,omitempty"`

	// Withheld takes the place of Seen in a state that leaves out the values, so that nobody takes them for deleted.
	// A director whose values have the same Digest has seen as much.
	Withheld Seen   `json:"withheld,omitempty"`
	Digest   Digest `json:"digest,omitempty"`

	// Drained has, for each topic, the servers that the director has drained as the overrides in this state demand.
	Drained map[string][]string `json:"drained,omitempty"`

	// VIPs is empty if the director declares none, and nil if it does not say.
	VIPs map[string]VIPState `json:"vips,omitzero"`

	Failover *Failover `json:"failover,omitempty"`

	// Offers is set only in a bulk message, to a peer that sends Failover.
	Offers *OfferUpdate `json:"offers,omitempty"`
}

// A VIPState says whether a director holds a VIP.
type VIPState string

// A Digest identifies a set of stored values, or an [OfferTable].
type Digest string

// A Record is a command or a stored value. Its key is not a string, because JSON would alter one that is not UTF-8.
// It has an age instead of a time, because clocks may differ.
type Record struct {
	Key     []byte          `json:"key"`
	Value   json.RawMessage `json:"value"`
	By      string          `json:"by"`
	TTL     time.Duration   `json:"ttl,omitempty"`
	Age     time.Duration   `json:"age,omitempty"`
	Stamp   int64           `json:"stamp"`
	Version Version         `json:"version"`
}

// A Writer is one run of a daemon. Each run is a new one, so a director whose state was lost or restored from a
// backup never uses a [Version] twice.
type Writer string

// A Version identifies one change of one record, by its number among the writer's changes. The zero Version stands
// for no record.
type Version struct {
	Writer Writer `json:"writer"`
	Number uint64 `json:"number"`
	Rank   Rank   `json:"rank,omitempty"`
}

// A Rank decides between changes that knew nothing of each other. The higher one wins.
type Rank uint8

// The ranks.
const (
	Ended    Rank = iota // LuaVS has ended an override by itself.
	Offered              // LuaVS has repeated what it knew.
	Given                // Somebody has stored a value or taken an override back.
	Override             // Somebody has given an override.
)

// Seen is a version vector: a director knows each writer's changes up to this number. A version that it has seen and
// no longer has was replaced or deleted. So deletions need no tombstones, and hold however long a peer was away.
type Seen map[Writer]uint64

// Has reports whether a version was seen.
func (s Seen) Has(v Version) bool { return v.Number <= s[v.Writer] }

// HasAll reports whether all that another director has seen was seen.
func (s Seen) HasAll(other Seen) bool {
	for writer, number := range other {
		if s[writer] < number {
			return false
		}
	}
	return true
}

// Add adds what another director has seen.
func (s Seen) Add(other Seen) {
	for writer, number := range other {
		s[writer] = max(s[writer], number)
	}
}

// With returns what either has seen.
func (s Seen) With(other Seen) Seen {
	both := Seen{}
	both.Add(s)
	both.Add(other)
	return both
}

// A Side is what one director has for a key, and what it has seen. The Version is zero if it has no record.
type Side struct {
	Version Version
	Stamp   int64
	Seen    Seen
}

// Replaces reports whether a director must adopt what its peer has for a key, which may be nothing. A change
// replaces those that its director had seen. Between others the rank decides, and then the stamp.
func Replaces(theirs, ours Side) bool {
	theyKnew := theirs.Seen.Has(ours.Version)
	weKnew := ours.Seen.Has(theirs.Version)
	switch {
	case theirs.Version == ours.Version:
		return false
	case theirs.Version == Version{}:
		return theyKnew
	case ours.Version == Version{}:
		return !weKnew
	case theyKnew != weKnew:
		return theyKnew
	}
	return cmp.Or(
		cmp.Compare(theirs.Version.Rank, ours.Version.Rank),
		cmp.Compare(theirs.Stamp, ours.Stamp),
		cmp.Compare(theirs.Version.Writer, ours.Version.Writer),
	) > 0
}

// checkSize returns an error if an encoded state is too large to be sent.
func checkSize(size int) error {
	if size > MaxState {
		return fmt.Errorf("cannot be sent %d MiB of commands and stored values; the limit is %d MiB",
			size>>20, MaxState>>20)
	}
	return nil
}

// parseState decodes a state, and reports whether it is valid. It is used whole or not at all, because a record
// that is left out would count as deleted.
func parseState(text []byte) (State, bool) {
	if checkSize(len(text)) != nil {
		return State{}, false
	}
	var s State
	if err := json.Unmarshal(text, &s); err != nil {
		return State{}, false
	}
	isInvalid := func(r Record) bool { return r.Version.Number == 0 || r.Value == nil }
	if slices.ContainsFunc(s.Overrides, isInvalid) || slices.ContainsFunc(s.Values, isInvalid) {
		return State{}, false
	}
	return s, true
}

// encode cannot fail, because the values of all records are valid JSON.
func (s State) encode() []byte {
	text, _ := json.Marshal(s)
	return text
}

// Failover is what a director says about its part in a failover.
type Failover struct {
	// Routers is empty if the director declares no vrrp, and nil until its policies are loaded.
	Routers []Router `json:"routers,omitzero"`

	// Offers identifies its [OfferTable], and is empty until its policies are loaded. OtherOffers identifies the further
	// tables that it has from its peers.
	Offers      Digest   `json:"offers,omitempty"`
	OtherOffers []Digest `json:"other_offers,omitempty"`

	HasNotifier bool `json:"notifier,omitempty"`
}

// A Router is one vrrp of a director.
type Router struct {
	ID uint8 `json:"id"`

	// VIPs identifies the vrrp among directors. It has keys of [State.VIPs].
	VIPs []string `json:"vips"`

	IsMaster bool `json:"master,omitempty"`

	// IsSimulated is true if the director takes part in no election, and configures no address.
	IsSimulated bool `json:"simulated,omitempty"`

	// Reason says why the director has yielded or is ineligible.
	Readiness Readiness `json:"readiness"`
	Reason    string    `json:"reason,omitempty"`

	// Tracked has the states of the tracked checks for displays, as in "nginx up".
	Tracked string `json:"tracked,omitempty"`
}

// A Readiness says whether a director could take over the VIPs of a vrrp.
type Readiness string
