package model

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/engine/model/problem"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// An event tells the handlers of a policy what has happened to it, or to one of its services or servers.

// An EventKind is the name of an event, as a Lua policy passes it to on() to register a handler.
type EventKind string

// These events concern a whole policy.
const (
	// EventStart is sent when the policy becomes active for the first time.
	EventStart EventKind = "start"

	// EventReload is sent when the policy has replaced an earlier version of itself.
	EventReload EventKind = "reload"

	// EventStop is sent when the policy or the daemon stops. The program that runs the engine sends it.
	EventStop EventKind = "stop"

	// EventIsolated is sent when no server responds any more; see [Isolation].
	EventIsolated EventKind = "isolated"

	// EventConnected is sent when a server responds again after EventIsolated.
	EventConnected EventKind = "connected"
)

// These events concern a virtual server.
const (
	// EventChange is sent when the engine has changed the service in the kernel.
	EventChange EventKind = "change"

	// EventDrift is sent when another program has changed a service that the engine owns.
	EventDrift EventKind = "drift"

	// EventQuorumLost is sent when the policy function reports that too few servers are up; see [Quorum].
	EventQuorumLost EventKind = "quorum_lost"

	// EventQuorumGained is sent when a lost quorum is regained.
	EventQuorumGained EventKind = "quorum_gained"

	// EventQuorumFound is sent if the first decision after the process started already has a quorum.
	EventQuorumFound EventKind = "quorum_found"
)

// These events concern a real server.
const (
	// EventUp and EventDown are sent when the server enters that state.
	EventUp   EventKind = "up"
	EventDown EventKind = "down"

	// EventDrained is sent when a destination has finished draining, and was deleted from the kernel.
	EventDrained EventKind = "drained"

	// EventSuspect is sent when passive health checks give weight 0 to a server that is up; see [Observe].
	EventSuspect EventKind = "suspect"

	// EventTrusted is sent when a suspect server gets its weight back.
	EventTrusted EventKind = "trusted"

	// EventAdded is sent when a server joins a service while the policy is active.
	EventAdded EventKind = "added"

	// EventRemoved is sent when a server that had joined leaves its service.
	EventRemoved EventKind = "removed"
)

// These events concern a [problem.Problem].
const (
	// EventProblem is sent when a problem has lasted long enough to be reported; see [problem.Kind.After].
	EventProblem EventKind = "problem"

	// EventResolved is sent when a reported problem is over.
	EventResolved EventKind = "resolved"
)

// Event is something that has happened to a policy, a virtual server or a real server.
type Event struct {
	Kind EventKind
	At   time.Time

	// Service is nil if the event concerns the whole policy.
	Service *ServiceView

	// Server is set if the event concerns a real server. It has the name, address, tags and origin even of a server that
	// is no longer among those of Service.
	Server *ServerView

	// Old and New are the server's states before and after an [EventUp] or an [EventDown], and Result is the check
	// result that caused the change.
	Old    State
	New    State
	Result check.Result

	// Reason explains the event to a person. It is never empty.
	Reason string

	// VIP is the name of the vrrp or announce declaration, for an event that concerns a virtual IP.
	VIP string

	// Repeat is set for an event master that announces no change.
	Repeat Repeat

	// Retry is set if the event only repeats a handler that has failed. It is called instead of the handlers.
	Retry func(context.Context)

	// Problem is set for [EventProblem] and [EventResolved]. Service and Server are then set if the problem concerns
	// them, even if they are gone.
	Problem *problem.Problem

	// Drift lists what the other program has changed, for an [EventDrift].
	Drift []plan.Difference

	// Changes lists what the engine has changed for an [EventChange], or what it changes to undo an [EventDrift].
	// The lines are formatted as "luavs plan" prints them.
	Changes []string
}

// An Observer receives the events of a policy. The policy's loop calls it, so its methods must not block.
type Observer interface {
	// Hears reports whether the observer wants a kind of event for a service. The zero key stands for the policy
	// itself. Unwanted events are never built, and so cost nothing.
	Hears(kind EventKind, of ipvs.ServiceKey) bool

	// Observe is called for each wanted event, in the order in which they happened.
	Observe(Event)
}

// A Repeat says why a director that has stayed master gets the event master again.
type Repeat string

const (
	// RepeatStillMaster makes up for what a handler of unfit or backup may have stopped.
	RepeatStillMaster Repeat = "it is still the master"

	// RepeatPostponed is meant for the handlers that had to wait at [RepeatStillMaster].
	RepeatPostponed Repeat = "it is still the master, and earlier work has ended"
)
