package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// Alone, a director cannot tell a farm that is down from one that only it has lost. So each appends its standing to its
// adverts, and one rule decides: a director is ineligible while another serves all that it serves, and more.

// evidenceTime is how long a director must do better. If a farm fails for all, they differ for a shorter time.
const evidenceTime = 20 * time.Second

// maxUnfragmented is the longest message that fits into an Ethernet frame behind the header of IPv6, or of IPv4.
const maxUnfragmented = 1500 - 40

// A standingWatch has the standings of the other directors.
type standingWatch map[netip.Addr]otherStanding

type otherStanding struct {
	Standing
	isImpaired bool
	heard      time.Time

	// betterSince is zero unless it outdoes this director's own.
	betterSince time.Time
}

func (o otherStanding) isBetterThan(own eligibility) bool {
	return !own.overrules(o.isImpaired) && o.outdoes(own.Standing)
}

// hear takes a valid advert of another director.
func (w standingWatch) hear(now time.Time, a advert, own eligibility) {
	if !a.hasStanding {
		delete(w, a.from)
		return
	}
	other, isKnown := w[a.from]
	if !isKnown && len(w) >= maxOthers {
		return
	}
	other.Standing = a.standing
	other.isImpaired = a.isImpaired
	other.heard = now
	if !other.isBetterThan(own) {
		other.betterSince = time.Time{}
	} else if other.betterSince.IsZero() {
		other.betterSince = now
	}
	w[a.from] = other
}

// renew keeps the standings in force without an advert, for a master whose daemon has stopped while its kernel serves.
func (w standingWatch) renew(now time.Time) {
	for addr, other := range w {
		other.heard = now
		w[addr] = other
	}
}

func (w standingWatch) forgetSilent(now time.Time, r rules) {
	maps.DeleteFunc(w, func(_ netip.Addr, other otherStanding) bool { return r.hasFallenSilent(now, other.heard) })
}

// whyOutdone returns why another director should have the VIPs, or "".
func (w standingWatch) whyOutdone(f eligibility) string {
	for _, addr := range slices.SortedFunc(maps.Keys(w), netip.Addr.Compare) {
		other := w[addr]
		hasLasted := !other.betterSince.IsZero() && other.heard.Sub(other.betterSince) >= evidenceTime
		if hasLasted && other.isBetterThan(f) {
			return fmt.Sprintf("%v can serve more; failing here: %s", addr, f.Lacks)
		}
	}
	return ""
}

// encode returns an advert of the instance. keepalived rejects a packet with a standing, so a master sends one only
// after it has received one.
func (in *instance) encode(to netip.Addr, priority uint8) packet {
	m := &in.machine
	isGreeting := m.role == backup && priority == noPriority
	isUnderstood := isGreeting || len(in.standings) > 0
	if !m.greets || !isUnderstood {
		return in.Spec.encode(in.site.self, to, priority)
	}
	trailer := markOfStanding(in.groupEligibility.Impaired) + string(in.offer())
	if m.role == master && priority == unfitPriority && m.eligibility.HasFault {
		trailer = faultMark
	}
	p := in.Spec.encodeWith(in.site.self, to, priority, trailer)
	if len(p.body) > maxUnfragmented {
		// The election must not depend on fragments, so the directors do without the comparison.
		return in.Spec.encode(in.site.self, to, priority)
	}
	return p
}

// offer returns the standing that the director claims. It is empty unless the director could serve the VIPs.
func (in *instance) offer() Standing {
	if !in.isCandidate || in.abandonsVIPs() {
		return ""
	}
	return in.Fitness.Standing
}

// abandonsVIPs reports whether the instance is stopping, and its host will serve no client afterwards.
func (in *instance) abandonsVIPs() bool { return in.end == removed || in.loop.withdraws }
