package model

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/model/reason"
	"luavs/ipvs"
)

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
