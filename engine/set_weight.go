package engine

import (
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// setWeight sets the weight of a server, as the policy's code does with rs.weight = 3:
//
//	luaapi ─▶ model.Handle ─▶ control.SetWeight ─▶ setWeight ─▶ server.SetWeight: the effective weight
//	                                                  └─▶ the same cycle: requestDecision ─▶ reconcile ─▶ kernel
func (l *loop) setWeight(key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	s := l.services.declared[key]
	if s == nil {
		return model.ErrNotInForce
	}
	srv := s.server(addr)
	if srv == nil {
		return model.ErrNotInForce
	}
	srv.SetWeight(weight, time.Now())
	l.changes.add(s, inputChanged)
	return nil
}
