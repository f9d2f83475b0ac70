package model

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model/reason"
	"luavs/ipvs"
)

// A policy function decides which servers get clients. While it fails, its last successful decision is used.

// A Decider is a policy function: it selects the destinations of a service that get clients.
type Decider interface {
	// Decide is called after every change of the service, but never concurrently for one service, unless it
	// [DeciderTraits.IsPure]. It may select servers that are down or not declared. Backups that are not needed are left
	// out afterwards; see [Tags.Tier].
	Decide(ctx context.Context, v *ServiceView) (Decision, error)
}

// A Decision is the result of a [Decider].
type Decision struct {
	// Members are the destinations to put in rotation. No address may appear twice.
	Members []ipvs.Destination

	Quorum Quorum

	// Problem is a warning for the operator, or empty. The decision applies in either case.
	Problem string

	// Reason tells the operator why Members are not simply the servers that are up. It is empty in the plain case, and
	// raises no problem.
	Reason string

	// Hint is advice for the author of the policy function, or empty. The status shows it.
	Hint string

	// Standby lists healthy servers that are left out on purpose. They are not reported as failed even if their checks
	// fail, as a check for the primary does on a replica.
	Standby []netip.AddrPort

	// Primaries lists the servers that claim to be the one primary of a database. If several of them are up, that is
	// a split brain.
	Primaries []netip.AddrPort

	// Exclusive cuts off the connections of healthy servers that are left out, unless they have a drain time. It is
	// meant for databases, which must never have two writers.
	Exclusive bool

	// FailingOpen is true if Members has servers that are down, because of [Service.FailOpen]. The engine sets it.
	FailingOpen bool

	// NotKept says why [Service.FailOpen] has left out the failed servers that still respond. The engine sets it.
	NotKept reason.ByServer

	// Floor is the capacity that passive health checks must leave in rotation. If Quorum is set, the weight of Floor
	// is also used to predict whether a drain would lose the quorum.
	Floor Floor
}

// DecisionTimeout limits one call of a [Decider] or a [Combiner].
const DecisionTimeout = 10 * time.Second

// Quorum says whether enough servers are up, by the policy function's own definition. It is empty if the function
// does not define a quorum.
type Quorum string

// A policy function that defines a quorum reports one of these values with every decision.
const (
	QuorumLost   Quorum = "lost"
	QuorumGained Quorum = "gained"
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
