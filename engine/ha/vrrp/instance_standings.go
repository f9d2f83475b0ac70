package vrrp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// Alone, a director cannot tell a farm that is down from one that only it has lost. So each sends its standing before its
// adverts, and one rule decides: a director is ineligible while another serves all that it serves, and more.

// evidenceTime is how long a director must do better. If a farm fails for all, they differ for a shorter time.
const evidenceTime = 20 * time.Second

// A standingWatch has the standings of the other directors.
type standingWatch map[netip.Addr]otherStanding

type otherStanding struct {
	Standing
	isImpaired bool
	hasFault   bool
	heard      time.Time

	// betterSince is zero unless it outdoes this director's own.
	betterSince time.Time
}

func (o otherStanding) isBetterThan(own eligibility) bool {
	return !own.overrules(o.isImpaired) && o.outdoes(own.Standing)
}

// hear takes a private packet of another director. One without a valid standing ends the last one.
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
	other.hasFault = a.hasFault
	other.heard = now
	if !other.isBetterThan(own) {
		other.betterSince = time.Time{}
	} else if other.betterSince.IsZero() {
		other.betterSince = now
	}
	w[a.from] = other
}

// withStanding adds the last standing of its sender to an advert.
func (w standingWatch) withStanding(a advert) advert {
	other, isKnown := w[a.from]
	a.standing, a.hasStanding, a.isImpaired = other.Standing, isKnown, other.isImpaired
	a.hasFault = other.hasFault
	return a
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

// sayStanding precedes the adverts of a director that greets. A failure is ignored, because the election works without
// standings.
func (in *instance) sayStanding() {
	if !in.machine.greets {
		return
	}
	self := in.site.self
	standing := markOfStanding(in.groupEligibility.Impaired) + string(in.offer())
	if in.machine.role == master && in.groupEligibility.HasFault && !in.isCandidate {
		standing = faultMark
	}
	in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encodePrivate(self, to, standing) })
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
