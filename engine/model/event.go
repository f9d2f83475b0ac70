package model

import (
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/plan"
)

// An EventKind is the name of an event, as policies write it in on().
type EventKind string

// The events.
const (
	EventStart   EventKind = "start"   // the policy is active for the first time
	EventReload  EventKind = "reload"  // the policy has replaced an older one of its name
	EventStop    EventKind = "stop"    // the policy or the daemon ends; sent by the caller of the engine
	EventUp      EventKind = "up"      // a server came up
	EventDown    EventKind = "down"    // a server went down
	EventChange  EventKind = "change"  // the engine changed a service in the kernel
	EventDrift   EventKind = "drift"   // another program changed a service that we own
	EventDrained EventKind = "drained" // a drained destination was deleted from the kernel

	EventIsolated  EventKind = "isolated"  // no server responds any more; see [Isolation]
	EventConnected EventKind = "connected" // a server responds again

	EventQuorumLost   EventKind = "quorum_lost"   // by the policy function of a service; see [Quorum]
	EventQuorumGained EventKind = "quorum_gained" // after it was lost
	EventQuorumFound  EventKind = "quorum_found"  // it was there from the first decision since the process started

	EventSuspect EventKind = "suspect" // a server that is up got weight 0; see [Observe]
	EventTrusted EventKind = "trusted" // it has its weight again

	EventProblem  EventKind = "problem"  // a [Problem] has lasted too long to be a blip
	EventResolved EventKind = "resolved" // it is over

	EventAdded   EventKind = "added"   // a server was added to a service while the policy is active
	EventRemoved EventKind = "removed" // such a server was removed from its service
)

// Event is something that happened to a policy, a service or a server.
type Event struct {
	Kind    EventKind
	At      time.Time
	Service *ServiceView      // nil for what happens to the policy
	Server  *ServerView       // of up, down, suspect, trusted, added, removed and drained; a drained one may not belong to the service
	Old     health.State      // of up and down: what it was before
	New     health.State      // of up and down: what it is now
	Result  checks.Result     // of up and down: the result that decided
	Reason  string            // why it happened, for a person; never empty
	VIP     string            // of master, backup, unfit and fit: the name of the vrrp or announce
	Problem *Problem          // of problem and resolved; Service and Server are set if it has them, and they still exist
	Drift   []plan.Difference // of drift: what was changed
	Changes []string          // of change: what was changed; of drift: what restores the service; lines as plan prints them
}
