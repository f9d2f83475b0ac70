package engine

import (
	"fmt"
	"net/netip"

	"luavs/engine/model"
)

// A capacity counts the dependable servers of a service, before and after some are taken out.
type capacity struct{ before, after int }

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
	return c
}

// losesLast reports whether no server is left, although there was one.
func (c capacity) losesLast() bool { return c.before > 0 && c.after == 0 }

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
	return fmt.Errorf("%w: %s would have %d of %d servers in rotation, but keep is %s; wait for other servers, or lower keep",
		model.ErrKeep, label(s.key().String(), s.decl.Name), c.after, len(s.servers), limit)
}
