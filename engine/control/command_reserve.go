package control

import (
	"fmt"
	"net/netip"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
)

// A capacity describes the effect of taking some servers of a service out of rotation.
type capacity struct {
	// before and after count the dependable servers, as [supply] defines them.
	before, after int
	// suspects counts the other servers that would be dependable if they had not recently become suspect.
	suspects int
	// losesLast is true if the service has dependable servers, and all of them are taken out.
	losesLast   bool
	losesQuorum bool
	// mayFailOpen is true if fail_open could give the clients to failed servers.
	mayFailOpen bool
	// hasStandby is true if enough healthy servers take the place of the last ones.
	hasStandby bool
}

// capacityWithout returns the capacity that would remain without the leaving servers.
func (s *service) capacityWithout(leaving map[netip.AddrPort]bool) (c capacity) {
	available := s.currentSupply()
	c.before = len(available.dependable)
	c.after = c.before
	remainingWeight := available.totalWeight
	for addr := range leaving {
		if available.dependable[addr] {
			c.after--
		}
		remainingWeight -= available.weights[addr]
	}

	for _, addr := range available.suspects {
		if !leaving[addr] {
			c.suspects++
		}
	}

	c.losesLast = c.before > 0 && c.after == 0
	c.losesQuorum = c.after < c.before && s.quorum == model.QuorumGained && remainingWeight < s.floor().Weight
	c.hasStandby = c.losesLast && s.promotesStandbys() && s.standbyWeight(leaving) >= max(1, s.floor().Weight)
	hasSorryServer := len(s.decl.SorryServers) > 0 || s.decl.SorryPage != nil
	c.mayFailOpen = c.losesLast && s.facts().FailOpen().MayReplace(leaving, hasSorryServer)
	if c.losesQuorum && hasSorryServer {
		// Below the quorum, the sorry server replaces the remaining servers.
		c.after = 0
	}
	return c
}

// promotesStandbys reports whether the policy is known to turn to a healthy server when it has no other. A function of
// the user may never do so, as with the idle half of a blue-green deployment. Where servers have roles, a second one
// that is up may be a stale primary.
func (s *service) promotesStandbys() bool {
	isKnown := s.decl.Decider == nil || s.decl.DeciderTraits.PromotesStandbys
	return isKnown && s.roles == nil
}

// standbyWeight returns the weight of the healthy servers that are neither in rotation nor leaving.
func (s *service) standbyWeight(leaving map[netip.AddrPort]bool) (sum int) {
	for _, srv := range s.roster.Listed() {
		if !leaving[srv.Addr()] && s.currentSupply().weights[srv.Addr()] == 0 && rotation.CanTakeClients(srv) {
			sum += srv.Weight()
		}
	}
	return sum
}

// warning returns a warning for the operator if the service loses its last server or its quorum, and otherwise "".
func (c capacity) warning(service string) string {
	switch {
	case c.hasStandby:
	case c.mayFailOpen:
		return "this takes the last healthy server of " + service + " out of rotation; fail_open may give its clients to failed servers"
	case c.losesLast:
		return "this takes the last healthy server of " + service + " out of rotation"
	case c.losesQuorum:
		return "this takes " + service + " below its quorum"
	}
	return ""
}

// needsForKeep reports whether the declared keep forbids taking a server out. Until the first decision it may do so,
// because it is unknown which servers work.
func (s *service) needsForKeep(srv *server.Server) bool {
	if s.decl.Keep.Amount == 0 {
		return false
	}
	if !s.isSettled() {
		return true
	}
	left := s.capacityWithout(map[netip.AddrPort]bool{srv.Addr(): true})
	return s.checkReserve(s.decl.Keep, left) != nil
}

// checkReserve returns an error that matches [model.ErrKeep] if too few servers would stay. Taking out a server that
// gets no clients is never refused, so that a broken one can be repaired.
func (s *service) checkReserve(keep model.Reserve, c capacity) error {
	needed := keep.Of(len(s.roster.Listed()))
	if c.after == c.before || c.after >= needed {
		return nil
	}
	limit := keep.String()
	if keep.IsPercent {
		limit = fmt.Sprintf("%v (%d)", keep, needed)
	}
	effect := "have"
	if c.losesQuorum && !c.losesLast {
		effect = "lose its quorum and have"
	}
	refusal := model.ErrKeep
	if c.after+c.suspects >= needed {
		refusal = model.ErrKeepForNow
	}
	return fmt.Errorf("%w: %s would %s %d of %d servers in rotation, but keep is %s; "+
		"nothing was changed; take out fewer servers, wait for others to come back, or lower keep",
		refusal, s.subject(nil).ServiceLabel(), effect, c.after, len(s.roster.Listed()), limit)
}
