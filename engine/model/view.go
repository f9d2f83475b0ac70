package model

import (
	"net/netip"
	"sync"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/plan"
	"luavs/engine/share"
	"luavs/ipvs"
)

// ServiceView is a copy of what the loop knows of a service. It never changes.
type ServiceView struct {
	Policy string
	Name   string
	Spec   ipvs.Service

	Servers []*ServerView // declared ones in order, then the added ones

	Sources []SourceView // in the order of their declarations
	Absent  []Absent     // the marks that wait for servers that a source has dropped

	Keep         Reserve                 // see [Service]
	DeclaredTags map[netip.AddrPort]Tags // see [Service]

	// Settled is true once the first decision was made. Before that only servers that are marked
	// or down are removed.
	Settled bool

	// Deciding is true while a decision is due: Members are those of the one before.
	Deciding bool

	// Leaving is true if the service is not declared any more, and stays only until its
	// destinations are drained.
	Leaving bool

	// Foreign is true if the service in the kernel is foreign, and is not changed.
	Foreign bool

	// Draining are the destinations that are being removed, by address. None of them is a
	// member.
	Draining []Drain

	// Sticky is true if persistence leads known clients back to draining servers.
	Sticky bool

	// Hint says which clients lose their service when a server leaves, and what to do; empty if none
	// do.
	Hint string

	// Members are the destinations that the last decision selected, by address. Before the first
	// one they are those that the kernel had at first and those admitted since; the first
	// decision sees the former alone.
	Members []ipvs.Destination

	// Kept are the members that stay only until a new server is up, because the policy would leave
	// none in rotation or lose its quorum.
	Kept []ipvs.Destination

	Quorum  Quorum           // by the last decision
	Standby []netip.AddrPort // that the last decision named, sorted
	Basis   DecisionBasis

	SorryPage bool // it has a sorry page of its own, see [Service.SorryPage]

	// Held are the destinations that stay in rotation against the last decision, because of
	// [Service.MaxChange].
	Held []ipvs.Destination

	// Suspects are the members that have weight 0 because of [Service.Observe], by address.
	Suspects []netip.AddrPort

	// Rejected is what the kernel holds while it rejects a change, or cannot be read; nil otherwise.
	Rejected *ipvs.Entry

	// PinnedTo is the server on this host that gets all new connections, because the director is a VRRP backup; zero:
	// none. Only the view for a status has it. The other fields describe the table that a master would have.
	PinnedTo netip.AddrPort

	// Override says what came between the choice of a decision for an address and the kernel; empty if nothing did.
	// It is nil in a view that the engine has not made.
	Override func(Choice) string

	// Problem says why the last decision failed, or why the kernel does not hold what it should;
	// empty if nothing is wrong.
	Problem string

	Index *Index // of Servers; nil if there are few
}

// SourceView is a copy of what the loop knows of a source of servers.
type SourceView struct {
	Name    string    // the ID of its Discovery
	Servers int       // how many it lists
	At      time.Time // of the last valid list; zero: none yet
	Problem string    // why the last list was invalid, or which entries were skipped; empty if neither

	// Complete is true if a preview got the whole list. Problem is then only a warning.
	Complete bool
}

// ServerView is a copy of what the loop knows of a server. It never changes.
type ServerView struct {
	Service     ipvs.ServiceKey
	Name        string
	Origin      string           // OriginAdded, or the source that lists it; empty if it is declared
	Destination ipvs.Destination // with the effective weight, that it has when it is up
	Tags        Tags             // with which it was added or listed
	Configured  int              // the weight as declared, or as it was last set

	State  health.State // as its mark has it, or else its checks
	Since  time.Time    // when State began
	Reason string       // why, for a person
	Health health.State // as its checks have it, including that of its registry
	Mark   Mark
	Checks []CheckView

	WhyDown  DownReason     // of Health
	Combined *checks.Result // the last one of its [Combiner]; nil: none
	Declared int            // the weight as declared or listed

	OtherMarks []Mark // of other owners than that of Mark; the next takes effect when Mark ends

	Startup     *Startup // nil: it has been healthy since it was last added or resumed
	Unconfirmed bool     // it has a Startup, and the state of a check is older than that

	// Disputed is true if it is down by the result of its registry, but its own checks are not. That result may be
	// stale, or about its role or its registry's agent, so it justifies no repair.
	Disputed bool

	// Returned is when it last became healthy after it had been new, failed or kept out; zero: never. A change between up
	// and another role does not count.
	Returned time.Time

	// WasStandby is true if its checks or the policy have found it in another role since it was last up. Unlike
	// WhyDown, that outlasts a failure: a replica whose check times out is still no primary.
	WasStandby bool

	InSlowStart bool // its slow start has yet to give it its full weight

	TakenByPolicy bool // the policy has taken it out at some time; only Go programs and 0.4.0 read this

	// PassedOver is true if it was up already when the process started, and not in rotation. It
	// stays out before the first decision.
	PassedOver bool

	// Suspect is set while it has weight 0 in the kernel because of [Service.Observe]. Its state, its weights
	// here and the members of its service do not show that.
	Suspect Suspension

	Flaps     int       // how often it went down lately; counted only with a hold-down
	HeldUntil time.Time // it stays down until then whatever its checks say; past or zero: no hold-down

	// What the kernel counted at the last reading; zero if it does not hold the
	// server.
	Active, Inactive uint32
	Stats            ipvs.Stats
}

// A Startup is the time from adding or resuming a server until it is healthy. The servers with which a policy first
// starts have none.
type Startup struct {
	Since   time.Time `json:"since"`
	Awaited time.Time `json:"awaited,omitzero"` // until when whoever resumed it waits for it; see [Mark.Grace]
}

// CheckView is a copy of what the loop knows of a check on a server.
type CheckView struct {
	ID     string
	State  health.State
	Streak int           // results in a row that contradict State
	Fall   int           // failures in a row that take it down
	Advice checks.Advice // on the weight, as it applies now
	Last   checks.Result // of the last run; the zero Result before the first
	At     time.Time     // when the last run ended
	Runs   uint64
	Errors uint64 // runs that ended unknown

	Next     time.Time // the next run of a cron check; zero for other checks
	Retrying bool      // a run outside the cron schedule is being retried

	Recent Outcomes
	Votes  *share.Target // to ask for the present votes of the directors; nil: it has none
}

// IsBroken reports whether the check has not been able to run for as long as failures would take to bring it down.
func (c CheckView) IsBroken() bool {
	return c.Last.Outcome == checks.Unknown && c.Recent.endWith(checks.Unknown, max(1, c.Fall))
}

// IndexFrom is how many servers make it worth while to have an index of them.
const IndexFrom = 32

// Index finds servers by address. It is made at the first use: a policy with thousands of
// servers looks up each.
type Index struct {
	once   sync.Once
	byAddr map[netip.AddrPort]*ServerView
}

func (x *Index) of(servers []*ServerView) map[netip.AddrPort]*ServerView {
	x.once.Do(func() {
		x.byAddr = make(map[netip.AddrPort]*ServerView, len(servers))
		for _, s := range servers {
			x.byAddr[s.Destination.Addr] = s
		}
	})
	return x.byAddr
}

// Server returns the server with an address, or nil.
func (v *ServiceView) Server(addr netip.AddrPort) *ServerView {
	if v.Index != nil {
		return v.Index.of(v.Servers)[addr]
	}
	for _, s := range v.Servers {
		if s.Destination.Addr == addr {
			return s
		}
	}
	return nil
}

// Serving returns the destinations that stay in rotation, by address: the members, and the
// servers whose removal max_change postpones.
func (v *ServiceView) Serving() []ipvs.Destination {
	if len(v.Held) == 0 {
		return v.Members
	}
	return plan.WithPostponed(v.Members, v.Held)
}

// Up returns the servers that are up, in declared order.
func (v *ServiceView) Up() []*ServerView { return v.in(health.StateUp) }

// Down returns the servers that are down, in declared order.
func (v *ServiceView) Down() []*ServerView { return v.in(health.StateDown) }

func (v *ServiceView) in(s health.State) []*ServerView {
	var found []*ServerView
	for _, srv := range v.Servers {
		if srv.State == s {
			found = append(found, srv)
		}
	}
	return found
}
