package model

import (
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/ipvs/plan"
)

// An Assessment describes the condition of a real server. Everything that acts on servers or displays them reads it
// instead of comparing states, because a server that is down has not necessarily failed. The fields are independent
// unless they say otherwise: for example, a policy can keep sending clients to a failed server.
type Assessment struct {
	// Serving is true if the server gets new clients. A service that only monitors its servers has no clients, and
	// there it is true if the server would get them.
	Serving bool

	// Dependable is true if the server is serving, is up, and is not about to be removed. The guards that keep enough
	// servers in rotation count only dependable ones.
	Dependable bool

	// OnlySuspect is true if the server would be dependable if it were not suspect.
	OnlySuspect bool

	// Failed is true if a health check or the server's registry has found it broken. It is false for a healthy
	// standby, for a replica that has only lost its primary, for a full server, and for one that has not passed its
	// first check yet. A forced server has failed only if it does not accept connections.
	Failed bool

	// Standby is true if the server is healthy, and gets no clients only because the policy does not need it or
	// because it does not have the role that its checks require.
	Standby bool

	// Primary is true if a check or the policy has found the server to be the primary of a database.
	Primary bool

	// Undecided is true until the policy function has seen the server's current state. Serving, Failed and Standby
	// may be wrong meanwhile: a replica that only the policy recognises counts as failed.
	Undecided bool

	// Starting is true if the server is new or was resumed, and its checks have yet to pass or fail.
	Starting bool

	// Degraded is true if the server is up, but a check reports that it is impaired.
	Degraded bool

	// Unchecked is true if the server has no checks or one of them could not run, so that its state proves nothing.
	Unchecked bool

	// Suspect is true while passive health checks give the server weight 0. See [Observe].
	Suspect bool

	// KeptOut is true if the server is drained or in maintenance.
	KeptOut bool

	// KeptOutBy is the owner of the [AdminState] that keeps the server out.
	KeptOutBy Owner
}

// A DownReason says why the health of a server is down.
type DownReason uint8

const (
	// NotYetUp means that the server started as down and has not passed its checks yet. It is also the value for a
	// server that is not down.
	NotYetUp DownReason = iota

	// CheckFailed means that a check has failed since the server was last up.
	CheckFailed

	// OtherRole means that every failing check has found a healthy standby.
	OtherRole

	// NoPrimary means that the checks have found a replica that responds, but has lost its primary.
	NoPrimary

	// Full means that the server refuses its checks because it has too many connections.
	Full
)

// Assess returns the condition of the server at addr. For an address that is not among v.Servers, such as that of a
// sorry server, only Serving is set.
func (v *ServiceView) Assess(addr netip.AddrPort) Assessment {
	a := Assessment{Serving: v.isServing(addr)}
	srv := v.Server(addr)
	if srv == nil {
		return a
	}

	a.KeptOut = srv.AdminState.Kind != ""
	a.KeptOutBy = srv.AdminState.Owner

	member, _ := plan.Find(v.Members, addr)
	isSelected := member.Weight > 0
	isUnused := !a.Serving && !isSelected && !a.KeptOut
	a.Suspect = plan.HasAddr(v.Suspects, addr)
	isFit := isSelected && srv.works() && srv.Configured > 0
	a.Dependable = a.Serving && isFit
	a.OnlySuspect = a.Suspect && !a.Serving && isFit
	if isUnused {
		a.Standby = srv.WhyDown == OtherRole || v.couldSelect(srv)
	}
	a.Failed = srv.WhyDown == CheckFailed && !plan.HasAddr(v.Standby, addr)
	a.Primary = srv.Role() == RolePrimary || plan.HasAddr(v.Primaries, addr)

	hasBrokenCheck := srv.hasOutcome(check.Unknown)
	a.Unchecked = len(srv.Checks) == 0 || hasBrokenCheck
	a.Degraded = srv.Health == StateUp && srv.hasOutcome(check.Degraded)
	a.Starting = srv.awaitsResults(a.Standby) && !a.KeptOut && !hasBrokenCheck

	a.Undecided = v.Deciding && !v.hasDecidedOn(srv)
	return a
}

// isServing reports whether addr gets new clients. While the kernel rejects a change, its actual table counts instead
// of the intended one.
func (v *ServiceView) isServing(addr netip.AddrPort) bool {
	if v.Rejected != nil {
		return plan.HasWeight(v.Rejected, addr)
	}
	return v.IntendedWeight(addr) > 0
}

// couldSelect reports whether the policy had srv available when it decided: the server is up and has a weight, or
// the policy itself has named it a standby. If such a server gets no clients, that is on purpose.
func (v *ServiceView) couldSelect(srv *ServerView) bool {
	if !v.Settled || v.Spec.IsMonitor() {
		return false
	}
	isAvailable := srv.works() && srv.Destination.Weight > 0
	return isAvailable || plan.HasAddr(v.Standby, srv.Destination.Addr)
}

// hasDecidedOn reports whether the last decision saw the current state of srv. It is also true while the policy
// function fails, so that callers do not wait for a decision that may never come.
func (v *ServiceView) hasDecidedOn(srv *ServerView) bool {
	if !v.Settled {
		return false
	}
	if v.Basis.Error != "" {
		return true
	}
	seen := v.Basis.LastGood.Choice(srv.Destination.Addr)
	return seen.State == srv.State
}

// IntendedWeight returns the weight that addr should have in the kernel now, or 0 if it is not in rotation.
func (v *ServiceView) IntendedWeight(addr netip.AddrPort) int {
	if held, ok := plan.Find(v.Held, addr); ok {
		return held.Weight
	}
	if plan.HasAddr(v.Suspects, addr) {
		return 0
	}
	member, _ := plan.Find(v.Members, addr)
	return member.Weight
}

// works reports whether the server is up, and not merely because it is forced although it is dead.
func (v *ServerView) works() bool { return v.State == StateUp && v.WhyDown != CheckFailed }

// awaitsResults reports whether the checks have yet to show the server's condition since it was added or resumed.
func (v *ServerView) awaitsResults(isStandby bool) bool {
	if v.State == StateUnknown {
		return true
	}
	// A standby may have been restarted while it was out of rotation, so results from before then prove nothing.
	isUnconfirmedStandby := isStandby && v.Unconfirmed
	isUnproven := v.WhyDown == NotYetUp || isUnconfirmedStandby
	return v.Health == StateDown && isUnproven && v.Force == nil
}

// hasOutcome reports whether the last run of any of the server's checks, or of its [Combiner], ended with outcome.
func (v *ServerView) hasOutcome(outcome check.Outcome) bool {
	if v.Combined != nil && v.Combined.Outcome == outcome {
		return true
	}
	return slices.ContainsFunc(v.Checks, func(c CheckView) bool {
		hasRun := !c.At.IsZero()
		return hasRun && c.Last.Outcome == outcome
	})
}
