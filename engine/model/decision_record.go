package model

import (
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// A DecisionRecord is what a policy function saw and returned in its last successful call. The engine falls back on it
// while the function fails, and saves it as part of [SavedService].
type DecisionRecord struct {
	// At is the time of the call. If it is zero, the function has never succeeded, and the record describes what was
	// in rotation instead.
	At time.Time `json:"at,omitzero"`

	Quorum  Quorum `json:"quorum,omitempty"`
	Problem string `json:"problem,omitempty"`

	// Choices are sorted by address.
	Choices []Choice `json:"choices,omitempty"`

	// Floor is not saved, so after a restart it is zero until the function has returned again.
	Floor Floor `json:"-"`
}

// A Choice is the part of a [DecisionRecord] that concerns one address.
type Choice struct {
	Addr netip.AddrPort `json:"addr"`

	// Weight and State are the server's effective weight and its state, as the function saw them.
	Weight int   `json:"weight,omitempty"`
	State  State `json:"state"`

	// Guest is true if the address was not among the service's servers, as is usual for a sorry server.
	Guest bool `json:"guest,omitempty"`

	// Selected is true if the function returned the address.
	Selected bool `json:"selected,omitempty"`

	// PassedOver is true if the function gave the server no clients the last time that it was available.
	PassedOver bool `json:"passed_over,omitempty"`

	// Settings is the destination that the function returned. It is zero if that was the server's own, unchanged.
	Settings ipvs.Destination `json:"settings,omitzero"`
}

// ReturnedWeight returns the weight that the function gave the address, or 0 if it did not select it.
func (c Choice) ReturnedWeight() int {
	// Settings is zero if the function returned the server unchanged, with the weight that it was shown.
	isUnchanged := c.Settings == ipvs.Destination{}
	if c.Selected && isUnchanged {
		return c.Weight
	}
	return c.Settings.Weight
}

// IsGuarded reports whether the function gave clients to a server that it knew to be down. A policy that fails open,
// such as the built-in minimum_up, does so when too few servers are up.
func (c Choice) IsGuarded() bool {
	return c.State == StateDown && c.ReturnedWeight() > 0
}

// Choice returns the entry for addr. It returns the zero Choice if there is none, or if r is nil.
func (r *DecisionRecord) Choice(addr netip.AddrPort) Choice {
	if r == nil {
		return Choice{}
	}
	i, found := slices.BinarySearchFunc(r.Choices, addr, func(c Choice, target netip.AddrPort) int {
		return c.Addr.Compare(target)
	})
	if !found {
		return Choice{}
	}
	return r.Choices[i]
}

// DecisionBasis says how the destinations in rotation were chosen.
type DecisionBasis struct {
	// Function is true if the service has a policy function.
	Function bool

	// LastGood is the last successful decision, or nil if there has been none.
	LastGood *DecisionRecord

	// Error says why the latest call of the function failed. It is empty if that call succeeded.
	Error string
}
