package engine

import (
	"net/netip"
	"slices"

	"luavs/engine/drain"
	"luavs/engine/health"
	"luavs/engine/internal/hashorder"
	"luavs/engine/internal/standby"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// sortDestinations restores the hash order of a service, or records why that has to wait.
func (l *loop) sortDestinations(s *service) {
	k, hasOrder := l.kernel.(hashorder.Kernel)
	if !hasOrder || !s.isRead() || !l.arrangement(s, standby.Active).MaySort {
		return
	}
	if hashorder.Matters(s.decl.Spec) {
		s.hashOrder.Managed = s.hashOrder.Managed || l.group != nil // other directors may have found another order
		l.changes.add(s, progressChanged)
	}
	hashed := s.actual
	if l.table.PinnedTo(s.key()).IsValid() {
		hashed = nil // nothing is hashed until the pin ends, and a move would damage it
	}
	hintBefore := s.hashOrder.Hint()
	moved, err := s.hashOrder.Sort(k, hashed, func(a netip.AddrPort) bool { return s.drains.StateOf(a) != drain.InRotation })
	if err == nil {
		if moved > 0 {
			l.log.Info("hash order restored", "service", s.decl.Name, "moved", moved)
		}
		return
	}
	if s.hashOrder.Hint() != hintBefore {
		l.log.Warn("cannot restore the hash order; will retry", "service", s.decl.Name, "err", err)
	}
	s.uncertain, s.kernelError = true, err.Error()
	l.retryRejected([]ipvs.ServiceKey{s.key()})
}

// earlyServers returns the servers that may enter the rotation before the first decision. If their first
// clients could prevent sorting, they enter in address order: none before a lower one that may yet enter.
func (l *loop) earlyServers(s *service) []ipvs.Destination {
	early := s.servers.Early()
	_, hasOrder := l.kernel.(hashorder.Kernel)
	clientsPreventSorting := s.sysctls.ExpireFlows || s.decl.Spec.Persistence > 0
	if !hasOrder || !hashorder.Matters(s.decl.Spec) || !clientsPreventSorting {
		return early
	}
	if !s.listed.Polled() {
		return nil
	}
	var open []netip.AddrPort
	for _, srv := range s.servers {
		mayEnter := !srv.Answered() || s.decl.Decider != nil // a policy may add a failed server with weight 0
		if mayEnter && srv.Health() != health.StateUp {
			open = append(open, srv.Addr())
		}
	}
	if len(open) == 0 {
		return early
	}
	first := slices.MinFunc(open, netip.AddrPort.Compare)
	return plan.Exclude(early, func(a netip.AddrPort) bool { return a.Compare(first) > 0 })
}
