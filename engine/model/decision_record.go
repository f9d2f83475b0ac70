package model

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/ipvs"
)

// A DecisionRecord is what a policy function saw and returned when it last succeeded. It is part of [Kept].
type DecisionRecord struct {
	At      time.Time `json:"at,omitzero"` // zero: it has never succeeded, and this is what was in rotation
	Quorum  Quorum    `json:"quorum,omitempty"`
	Problem string    `json:"problem,omitempty"`
	Choices []Choice  `json:"choices,omitempty"` // by address
	Floor   Floor     `json:"-"`                 // zero after a restart, until the function has returned
}

// A Choice is the part of a [DecisionRecord] for one address.
type Choice struct {
	Addr     netip.AddrPort `json:"addr"`
	Weight   int            `json:"weight,omitempty"` // the effective weight that the function saw
	State    health.State   `json:"state"`            // that the function saw
	Guest    bool           `json:"guest,omitempty"`  // it was not among the servers
	Selected bool           `json:"selected,omitempty"`

	// PassedOver is true if the function gave it no clients when it was last available.
	PassedOver bool `json:"passed_over,omitempty"`

	// Settings are those that the function returned; zero if they were the server's own.
	Settings ipvs.Destination `json:"settings,omitzero"`
}

// ReturnedWeight returns the weight that the function gave the address; 0 if it did not select it.
func (c Choice) ReturnedWeight() int {
	if c.Selected && c.Settings == (ipvs.Destination{}) {
		return c.Weight
	}
	return c.Settings.Weight
}

// IsGuarded reports whether the function gave clients to a server that it knew to be down, as minimum_up does.
func (c Choice) IsGuarded() bool { return c.State == health.StateDown && c.ReturnedWeight() > 0 }

// Choice returns the entry for an address, or the zero Choice. The record may be nil.
func (r *DecisionRecord) Choice(addr netip.AddrPort) Choice {
	if r == nil {
		return Choice{}
	}
	at, found := slices.BinarySearchFunc(r.Choices, addr, func(c Choice, a netip.AddrPort) int { return c.Addr.Compare(a) })
	if !found {
		return Choice{}
	}
	return r.Choices[at]
}

func (r *DecisionRecord) same(o *DecisionRecord) bool {
	if r == nil || o == nil || r == o {
		return r == o
	}
	return r.Quorum == o.Quorum && slices.Equal(r.Choices, o.Choices)
}

// DecisionBasis is where the members of a service come from.
type DecisionBasis struct {
	Function bool            // it has a policy function
	LastGood *DecisionRecord // nil: none yet
	Error    string          // why the latest call of the function failed; empty if it did not
}
