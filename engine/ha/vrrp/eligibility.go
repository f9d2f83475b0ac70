package vrrp

import (
	"fmt"
	"net/netip"
	"slices"
)

// Health is what the health checks of a policy say about the director itself.
type Health struct {
	// Starting is true while a virtual server waits for its first results.
	Starting bool

	// Isolated is true if no server responds.
	Isolated bool

	// NoneUp is true if the director has no server to which it could send clients.
	NoneUp bool

	// Fault is set if the director would refuse every client, and the cause lies with itself. It names that cause.
	Fault string

	// FaultAt has the addresses of the virtual servers that Fault comes from, or is nil for all addresses. The pointer
	// keeps Health comparable.
	FaultAt *[]netip.Addr

	// Incomplete is true if a virtual server fails open or has a fault of the director itself, or if a policy has not
	// loaded. The director may still be able to serve the other virtual servers.
	Incomplete bool

	// LacksPolicy is true if the director has no virtual server, and a policy that might declare some has not loaded.
	LacksPolicy bool

	// Failing is true if the last servers that could take clients have failed their last check.
	Failing bool

	// Standing is what the director compares with the others. Lacks names the services that it cannot serve well.
	Standing Standing
	Lacks    string

	// SiteStanding and SiteLacks are the same without the monitors.
	SiteStanding Standing
	SiteLacks    string

	// Changes has a new value whenever something has happened that [Spec.Fit] may depend on.
	Changes uint64

	// AllRejected is true if the kernel has rejected virtual servers and accepted none.
	AllRejected bool
}

// eligibility says whether the director is eligible to hold the VIPs of a spec. The daemon sends it to the worker.
type eligibility struct {
	// Known is false before the first results. Until then, the director neither gives up the VIPs nor takes them from a
	// master, so that restarts and reloads cause no failover.
	Known bool

	// Unfit is the reason why the director is ineligible, or empty.
	Unfit string

	// HasFault is set by the worker if the director would be ineligible even without a yield.
	HasFault bool

	// Freeze is set by the worker, together with Unfit, while a daemon that forwards does not run.
	Freeze freeze

	// Failing is [Health.Failing]. Directors notice one after the other that all servers are gone, and this keeps the
	// later one from taking over.
	Failing bool

	// These are as in [Health].
	Incomplete bool
	Standing   Standing
	Lacks      string

	// Barred is true if the director must not hold the VIPs even if no other does; see [Spec.StrictTrack]. Unproven is
	// true while a tracked check that can bar it has no result.
	Barred   bool
	Unproven bool

	// Weighted is true if tracked checks can change the priority, and Weight is what they add to it now. Impaired is
	// true if a check with a weight is down.
	Weighted bool
	Weight   int
	Impaired bool
}

// isEligible reports whether the director is known to be eligible.
func (f eligibility) isEligible() bool { return f.Known && f.Unfit == "" }

// isReady reports whether the director may take over from a master that is alive.
func (f eligibility) isReady() bool { return f.isEligible() && !f.Failing }

// hasOnlyYielded reports whether nothing but a yield keeps the director from being ready.
func (f eligibility) hasOnlyYielded() bool {
	return f.Known && f.Unfit != "" && !f.HasFault && !f.Failing
}

// overrules reports whether the standing of another director does not count against this one. A tracked check may watch
// what all clients need, so its failure must move the VIPs even to a director that lacks a farm.
func (f eligibility) overrules(otherIsImpaired bool) bool { return otherIsImpaired && !f.Impaired }

// allowsPreemption reports whether a ready director may replace the eligible master that has sent an advert. It must do
// as well for each service, or at least have a level that is good enough.
func (f eligibility) allowsPreemption(a advert, enough Level) bool {
	switch {
	case !a.hasStanding:
		// The master may have the same fault, which must not keep a failed tracked check from moving the VIPs.
		return !f.Incomplete || f.Weighted
	case f.overrules(a.isImpaired):
		return true
	case a.standing == "":
		// The master has restarted, and may well serve everything while it waits for its first results.
		return f.Lacks == ""
	}
	covers, _ := f.Standing.compare(a.standing, enough)
	return covers
}

// withMember returns the eligibility that remains when that of another member of the group counts too.
func (f eligibility) withMember(member Spec, other eligibility) eligibility {
	f.Known = f.Known && other.Known
	f.HasFault = f.HasFault || other.HasFault
	f.Failing = f.Failing || other.Failing
	f.Incomplete = f.Incomplete || other.Incomplete
	f.Barred = f.Barred || other.Barred
	f.Unproven = f.Unproven || other.Unproven
	f.Weighted = f.Weighted || other.Weighted
	f.Weight += other.Weight
	f.Impaired = f.Impaired || other.Impaired
	if f.Unfit == "" && other.Unfit != "" {
		f.Unfit = fmt.Sprintf("%v of its group: %s", member, other.Unfit)
	}
	return f
}

// concerning returns the health as it applies to a spec, and so clears a Fault that does not count for that spec.
//
// A VRRP master keeps its VIPs until another director takes over, but all directors can withdraw an announce at the
// same time. A fault therefore counts for an announce only if it affects an announced address and [Spec.Fit] is nil.
func (h Health) concerning(s Spec) Health {
	isAffected := h.FaultAt == nil || slices.ContainsFunc(*h.FaultAt, s.covers)
	withdrawsAnnounce := isAffected && s.Fit == nil
	if !s.usesVRRP() && !withdrawsAnnounce {
		h.Fault = ""
	}
	if s.Fit != nil {
		// The function alone says what a monitor means for the VIPs.
		h.Standing = h.SiteStanding
		h.Lacks = h.SiteLacks
	}
	// A new pointer must not look like a change of health.
	h.FaultAt = nil
	return h
}

// covers reports whether the addresses of a spec include addr. Only on the loopback does the host get a whole prefix.
func (s Spec) covers(addr netip.Addr) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool {
		isInLocalPrefix := a.Interface == "lo" && a.Prefix.Contains(addr)
		return a.Prefix.Addr() == addr || isInLocalPrefix
	})
}

const noServerIsUp = "no server is up"

// unfitReason returns why the director is ineligible whatever [Spec.Fit] would return, or "".
func (s Spec) unfitReason(h Health) string {
	// A site with few servers never counts as isolated. An announce is exempt, because it would lose its sorry page.
	needsServer := s.Fit == nil && s.usesVRRP()
	// A VIP with conditions of its own may be for another program, and then needs no virtual server.
	needsPolicy := s.Fit == nil && s.Track == nil
	switch {
	case h.Isolated:
		return "no server responds"
	case h.AllRejected:
		return "the data plane has rejected its virtual servers"
	case h.Fault != "":
		return h.Fault
	case h.LacksPolicy && needsPolicy:
		return "a policy file or its data has not been loaded"
	case h.NoneUp && needsServer:
		return noServerIsUp
	}
	return ""
}

// A freeze says for how long a daemon that forwards has not run. A frozen backup takes no VIPs.
type freeze int

const (
	notFrozen freeze = iota

	// In a shortFreeze, the clients wait in the master's queue, which an ineligible backup might serve worse.
	shortFreeze

	// In a longFreeze, the clients have given up. The master falls silent, and keeps its VIPs only until it hears any other.
	longFreeze
)
