package control

import (
	"net/netip"
	"slices"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/pool/override"
)

// A roll updates a server once its drain has finished on every director. That drain therefore does not finish while a
// remedy is repairing the machine. No further repair begins meanwhile, because remedies leave a drained server alone.

// drainsAwaitingRepair returns the servers of a service whose drain has to wait for that reason, sorted.
func (s *service) drainsAwaitingRepair(work *joblog.Supervisor) []netip.AddrPort {
	rolled := filter(s.drains.TakenOut(), func(addr netip.AddrPort) bool {
		return slices.ContainsFunc(s.adminStates[addr], override.IsOfRoll)
	})
	if len(rolled) == 0 {
		return nil
	}
	running := work.List()
	return filter(rolled, func(addr netip.AddrPort) bool {
		return slices.ContainsFunc(running, func(w model.Work) bool { return w.Repairs == addr.Addr() })
	})
}
