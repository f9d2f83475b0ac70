package model

import (
	"context"
	"net/netip"
	"time"

	"luavs/engine/health"
	"luavs/engine/plan"
	"luavs/engine/share"
	"luavs/engine/sorrypage"
	"luavs/engine/vrrp"
	"luavs/ipvs"
)

// Config is what one policy declares. It is valid, and never changes.
type Config struct {
	// Name identifies the policy over reloads: the path of its file.
	Name     string
	Services []Service
	Jobs     []Job
	Windows  []*Window

	// VIPs are for a [vrrp.Set], which runs beside the engine.
	VIPs []vrrp.Spec

	// Tracks are the checks behind [vrrp.Spec.Track] of the VIPs.
	Tracks []Track

	// Share is for a [share.Group], and applies to all policies; nil if this one does not declare it.
	Share *share.Spec

	// ProbesAtOnce is how many checks run at once; zero for 4096. The others wait, and services take
	// turns.
	ProbesAtOnce int

	Isolation Isolation // when the director counts as isolated

	// Restarted says how often and why the policy was restarted without a change of its text;
	// empty if it was not.
	Restarted string

	// Observer receives events; nil: events are dropped.
	Observer Observer

	// Failures returns, for the status, what was wrong with each function of the policy that failed
	// when it last ran. It must not block; it may be nil. Problems replaces it: a text that is not the evidence of one of
	// those becomes a [ProblemFunctionFailed].
	Failures func() []string

	// Problems returns what is wrong with the policy's code, and what that has raised. Those about a virtual server
	// or a real server have Service and Addr. It must not block; it may be nil.
	Problems func() []Problem

	// Work and Console let operators see into the policy's code. Both are nil if it has none.
	Work    WorkList
	Console Console

	// Handle lets the policy's code reach its loop; nil if it never does.
	Handle *Handle
}

// SorryPages returns the sorry pages of all services, by the address of [sorrypage.Destination].
func (c *Config) SorryPages() map[netip.AddrPort]*sorrypage.Page {
	pages := map[netip.AddrPort]*sorrypage.Page{}
	for _, s := range c.Services {
		if s.SorryPage != nil {
			pages[sorrypage.Destination(s.Spec.ServiceKey).Addr] = s.SorryPage
		}
	}
	return pages
}

// Service is a declared virtual service.
type Service struct {
	Name    string       // for display; by default the text of its key
	Spec    ipvs.Service // its settings in the kernel
	Servers []Server     // in declared order, each address once

	// Drain is how long connections may stay when a destination is removed that is not declared;
	// see [Server.Drain].
	Drain   time.Duration
	NoDrain bool // see [Server.NoDrain]

	// Decider is the policy function; nil selects every server that is up.
	Decider Decider

	// DecidesEarly allows calls of Decider before each check has a result. The servers that it selects
	// then enter the rotation if they are up, unless it reports a lost quorum.
	DecidesEarly bool

	DeciderTraits DeciderTraits

	// Adds are others that Decider may select, such as a sorry server; it need not name all. They get the
	// clients if Decider fails and no server is left.
	Adds []ipvs.Destination

	// RefuseExisting leaves the service alone if another program has created it in the kernel.
	// Otherwise it is adopted.
	RefuseExisting bool

	MaxChange plan.MaxChange // how many servers may be removed per step

	Keep Reserve // what an operator's drain or maintenance must leave, unless the order says otherwise

	// DeclaredTags are the tags by which orders select declared servers. Unlike [Server.Tags] they set no tier.
	DeclaredTags map[netip.AddrPort]Tags

	Observe *Observe // nil: traffic is not watched

	Silence Silence

	// SorryPage is in rotation while no server is; nil: nothing is then.
	SorryPage *sorrypage.Page

	// Sources list servers besides the declared ones.
	Sources []Discovery

	// Join declares a server that is added while the policy is active, with the checks of the
	// virtual server. The loop calls it, and it must not block. Its error says why the server
	// does not fit. Nil: added servers have no checks.
	Join func(Member) (Server, error)
}

// DeciderTraits say what a policy function is known to do. They only serve to find settings that have no effect with it.
type DeciderTraits struct {
	SetsWeights bool // it works by giving servers different weights
	SelectsOne  bool // it gives at most one server a weight
}

// Server is a declared real server. One without checks is always up.
type Server struct {
	Name        string           // for display; by default the address
	Destination ipvs.Destination // with the weight that it has when it is up
	Checks      []Check
	Tags        Tags // of a [Member]; a declared server has its tags in the policy's code

	// Rule or Combiner says how the checks make one verdict; if both are nil, all must be up.
	Rule     *Rule
	Combiner Combiner

	// Drain is how long its connections may stay when it is removed: it has weight 0 until no
	// active one is left, or until this time is over. Zero: it is removed at once. So are all
	// servers that are down, and all of UDP, SCTP and one-packet services.
	Drain time.Duration

	// NoDrain removes it at once even if it is healthy and only deselected by the policy function. Otherwise
	// its connections may then finish although Drain is zero.
	NoDrain bool

	HoldDown health.HoldDown // for servers that go down again and again

	// SlowStart is how long a server that recovers takes to gain its full weight; zero: it has that at
	// once.
	SlowStart time.Duration
}

// An Observer receives events. The loop calls it, in order, and it must not block.
type Observer interface {
	// Hears reports whether it wants events of a kind, of a service or of the policy, whose key
	// is zero. Events that are not wanted cost nothing.
	Hears(kind EventKind, of ipvs.ServiceKey) bool

	Observe(Event)
}

// A Job runs on a schedule, but never twice at once.
type Job struct {
	Name     string
	Schedule Schedule
	Files    []string                  // absolute paths; it also runs when these files may have changed
	Run      func(ctx context.Context) // reports its own errors
	Tracking *Tracking                 // nil: an internal timer, which starts afresh with each config
}

// Isolation says when missing replies count as an outage of the director's own network. Then no
// server goes down for them. The zero Isolation turns that off.
type Isolation struct {
	Hosts    int // at least this many addresses that were up do not respond, 1 or more
	Services int // they belong to at least this many virtual servers, 1 or more

	// Hold is how long isolation lasts if nothing responds. Afterwards failures count until
	// there is a reply.
	Hold time.Duration
}
