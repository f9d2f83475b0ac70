package engine

import (
	"fmt"
	"net/netip"

	"luavs/engine/model"
)

// A capacity counts the dependable servers of a service, before and after some are taken out.
type capacity struct {
	before, after int
	losesLast     bool // all of them are taken out
	losesQuorum   bool
}

// capacityWithout returns what taking some servers out would leave.
func (s *service) capacityWithout(leaving map[netip.AddrPort]bool) (c capacity) {
	v := s.newView()
	for _, srv := range s.servers {
		if !v.Assess(srv.Addr()).Dependable {
			continue
		}
		c.before++
		if !leaving[srv.Addr()] {
			c.after++
		}
	}
	c.losesLast = c.before > 0 && c.after == 0
	c.losesQuorum = c.after < c.before && s.quorum == model.QuorumGained && s.weightWithout(leaving) < s.floor().Weight
	if hasSorry := len(s.decl.Adds) > 0 || s.decl.SorryPage != nil; c.losesQuorum && hasSorry {
		c.after = 0 // it replaces those that are left
	}
	return c
}

// weightWithout returns the total weight of the members that would stay.
func (s *service) weightWithout(leaving map[netip.AddrPort]bool) (sum int) {
	for _, d := range s.members {
		isMarked := len(s.marks[d.Addr]) > 0 // It stays a member until the cycle applies its mark.
		if !leaving[d.Addr] && !isMarked {
			sum += d.Weight
		}
	}
	return sum
}

// warning returns what an operator must know about the change of a service; empty if there is nothing.
func (c capacity) warning(service string) string {
	switch {
	case c.losesLast:
		return "this takes the last healthy server of " + service + " out of rotation"
	case c.losesQuorum:
		return "this takes " + service + " below its quorum"
	}
	return ""
}

// checkReserve returns an error that matches [model.ErrKeep] if too few servers would stay. Taking out a server that
// gets no clients is never refused, so that a broken one can be repaired.
func (s *service) checkReserve(keep model.Reserve, c capacity) error {
	needed := keep.Of(len(s.servers))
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
	return fmt.Errorf("%w: %s would %s %d of %d servers in rotation, but keep is %s; wait for other servers, or lower keep",
		model.ErrKeep, label(s.key().String(), s.decl.Name), effect, c.after, len(s.servers), limit)
}
