package model

import (
	"net/netip"
	"slices"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// An Assessment answers the question "how is this server?" for everything that acts on servers or shows them.
// Its parts are independent unless they say otherwise: a policy can keep a failed server serving.
type Assessment struct {
	// Serving is true if it gets new clients. In a monitor, which has none, it is true if it would.
	Serving bool

	// Dependable is true if it is serving, up, and not due to leave. Guards that keep enough servers in rotation
	// count these.
	Dependable bool

	// Failed is true if its checks or its registry have found it broken. That excludes a healthy standby, a replica that
	// has only lost its primary, and a server that is down only because it has not passed yet.
	Failed bool

	// Standby is true if it is healthy, and gets no clients only because the policy does not need it or because it has
	// another role than its checks require.
	Standby bool

	// Undecided is true while the policy has yet to see its state. Serving, Failed and Standby may then be wrong: a
	// replica that only the policy recognises counts as failed.
	Undecided bool

	Starting  bool // it is new or was resumed, and its checks have yet to pass or fail
	Degraded  bool // it is up, but a check says that it is impaired
	Unchecked bool // it has no checks, or one of them could not run, so its state proves nothing
	Suspect   bool // passive health checks give it weight 0

	KeptOut   bool  // it is drained or in maintenance
	KeptOutBy Owner // of the mark that is in effect

	WorkedOnBy Owner // the same as KeptOutBy, because every mark is somebody's intention
}

// A DownReason says why the health of a server is down.
type DownReason uint8

// The reasons.
const (
	NotYetUp    DownReason = iota // it starts as down; also the value for a server that is not down
	CheckFailed                   // a check has failed since it was last up
	OtherRole                     // all checks that fail say that it is a healthy standby
	NoPrimary                     // they say that it is a replica that responds, but has lost its primary
)

// Assess returns how the server with an address is. Of an address that is not among the servers, such as a sorry
// server, it only knows whether it is serving.
func (v *ServiceView) Assess(addr netip.AddrPort) Assessment {
	a := Assessment{Serving: v.IntendedWeight(addr) > 0}
	if v.Rejected != nil {
		a.Serving = plan.HasWeight(v.Rejected, addr)
	}
	srv := v.Server(addr)
	if srv == nil {
		return a
	}
	member, _ := plan.Find(v.Members, addr)
	isUp, isDown := srv.State == health.StateUp, srv.Health == health.StateDown
	isNamedStandby := plan.HasAddr(v.Standby, addr)
	isUnused := !a.Serving && member.Weight == 0
	isPassedOver := v.Settled && !v.Spec.IsMonitor() && (isNamedStandby || isUp && srv.Destination.Weight > 0)

	a.KeptOut, a.KeptOutBy = srv.Mark.Kind != "", srv.Mark.Owner
	a.WorkedOnBy = a.KeptOutBy
	a.Suspect = plan.HasAddr(v.Suspects, addr)
	a.Dependable = a.Serving && isUp && member.Weight > 0 && srv.Configured > 0
	a.Failed = srv.WhyDown == CheckFailed && !isNamedStandby
	a.Standby = isUnused && !a.KeptOut && (isPassedOver || srv.WhyDown == OtherRole)
	a.Degraded = srv.Health == health.StateUp && srv.hasResult(checks.Degraded)
	a.Unchecked = len(srv.Checks) == 0 || srv.hasResult(checks.Unknown)
	hasNoVerdict := srv.State == health.StateUnknown || isDown && srv.WhyDown == NotYetUp || isDown && a.Standby && srv.Unconfirmed
	a.Starting = hasNoVerdict && !a.KeptOut && !srv.hasResult(checks.Unknown)
	a.Undecided = v.Deciding && !v.hasDecidedOn(srv)
	return a
}

// hasDecidedOn reports whether the last decision knew the present state of a server. A policy function that fails
// is not waited for.
func (v *ServiceView) hasDecidedOn(srv *ServerView) bool {
	return v.Settled && (v.Basis.Error != "" || v.Basis.LastGood.Choice(srv.Destination.Addr).State == srv.State)
}

// IntendedWeight returns the weight that an address should have in the kernel now; 0 if it is not in rotation.
func (v *ServiceView) IntendedWeight(addr netip.AddrPort) int {
	if at := slices.IndexFunc(v.Held, func(d ipvs.Destination) bool { return d.Addr == addr }); at >= 0 {
		return v.Held[at].Weight
	}
	if plan.HasAddr(v.Suspects, addr) {
		return 0
	}
	member, _ := plan.Find(v.Members, addr)
	return member.Weight
}

// hasResult reports whether the last run of one of its checks, or of its Combiner, had an outcome.
func (v *ServerView) hasResult(o checks.Outcome) bool {
	if v.Combined != nil && v.Combined.Outcome == o {
		return true
	}
	return slices.ContainsFunc(v.Checks, func(c CheckView) bool { return !c.At.IsZero() && c.Last.Outcome == o })
}
