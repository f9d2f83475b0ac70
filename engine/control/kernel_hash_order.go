package control

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/rotation/localnode"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The hashing schedulers sh, mh and dh map clients to servers by the order of the destinations in the kernel. Directors
// only agree on that mapping if they keep the destinations in the same order; see [plan.HashOrder].

// sortDestinations restores the order of a service's destinations, or records why that has to wait.
func (l *loop) sortDestinations(s *service) {
	maySort := l.table.HasOrder() && s.isManaged() && l.arrangement(s, localnode.Active).MaySort
	if !maySort {
		return
	}
	if plan.NeedsHashOrder(s.decl.Spec) {
		// Sorting moves clients to other servers, so a single director keeps the order that it found in the kernel. In
		// a cluster the destinations are sorted anyway, because other directors may have found a different order.
		s.entry.HashOrder.Managed = s.entry.HashOrder.Managed || l.group != nil
		l.changes.add(s, progressChanged)
	}
	ok := l.table.Sort(s.decl, &s.entry, s.hasDrain)
	if !ok {
		l.writer.retryRejected([]ipvs.ServiceKey{s.key()})
	}
}

// earlyServers returns the servers that may enter the rotation before the first decision. Sorting deletes destinations
// and adds them again, which existing clients can rule out. In such a service the servers enter in address order, so
// that no sorting is needed: a server waits for all lower addresses that may yet enter.
func (l *loop) earlyServers(s *service) []ipvs.Destination {
	early := s.roster.Listed().Early()
	clientsPreventSorting := s.entry.Sysctls.ExpireFlows || s.decl.Spec.Persistence > 0
	mustEnterInOrder := l.table.HasOrder() && plan.NeedsHashOrder(s.decl.Spec) && clientsPreventSorting
	if !mustEnterInOrder {
		return early
	}
	if !s.listed.Polled() {
		return nil
	}

	var undetermined []netip.AddrPort
	for _, srv := range s.roster.Listed() {
		// A policy function may add even a failed server, with weight 0.
		mayEnter := !srv.Answered() || s.decl.Decider != nil
		if mayEnter && srv.Health() != model.StateUp {
			undetermined = append(undetermined, srv.Addr())
		}
	}
	if len(undetermined) == 0 {
		return early
	}
	first := slices.MinFunc(undetermined, netip.AddrPort.Compare)
	return plan.Exclude(early, func(a netip.AddrPort) bool { return a.Compare(first) > 0 })
}
