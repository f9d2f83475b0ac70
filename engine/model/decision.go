package model

import (
	"context"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// A Decider selects the members of a service. It is called after every change, never twice at
// once for one service. Its decision is final: it may select servers that are down or not
// declared. Only backups that are not needed are left out, see [Tags.Tier].
type Decider interface {
	Decide(ctx context.Context, v *ServiceView) (Decision, error)
}

// A Decision is the result of a Decider: the members, each address once.
type Decision struct {
	Members []ipvs.Destination
	Quorum  Quorum

	// Problem is what an operator should know although the decision applies; empty if nothing is wrong.
	Problem string

	// Standby are healthy servers that are left out on purpose. They are no trouble even if their checks
	// fail, as those of a replica do.
	Standby []netip.AddrPort

	// Exclusive denies healthy servers that are left out the time to finish their connections, unless they
	// have a drain time. A database must not have two writers.
	Exclusive bool

	// Floor limits [Service.Observe]. With a Quorum, its weight also tells whether a drain would lose that.
	Floor Floor
}

// DecisionTimeout bounds one call of a [Decider] or a [Combiner].
const DecisionTimeout = 10 * time.Second

// Quorum says whether enough servers are up, as the policy function defines it. It is empty if the
// function does not define a quorum.
type Quorum string

// The values besides the empty one.
const (
	QuorumLost   Quorum = "lost"
	QuorumGained Quorum = "gained"
)
