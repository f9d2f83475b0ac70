package roster

import (
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A Phase says how far a server is on its way out of the kernel's table.
type Phase uint8

const (
	// Gone is the phase of an address that is no server, and has no checks. It may still be finishing its connections
	// with weight 0, until its drain time is over.
	Gone Phase = iota
	// Listed servers are declared, added or discovered. Those in the following phases have been removed.
	Listed
	// Outgoing servers stay members until a decision applies, so that their replacements can take over first. The
	// phase also ends if they fail or are drained.
	Outgoing
	// Due servers should leave the rotation with the next update of the kernel, at the end of the cycle.
	Due
	// Held servers have kept their weight in that update, because of max_change or a rejected change. The phase ends
	// when they lose it.
	Held
	// TakenOut servers were drained or put in maintenance after their removal, and are finishing their connections.
	// The phase ends when the drain finishes or is cancelled.
	TakenOut
	// Sticky servers are draining with weight 0, but persistence still returns their known clients to them. The proxy
	// never does that, nor does IPVS with expire_quiescent_template=1. A server that is removed at weight 0 can become
	// Sticky instead of Gone. The phase ends when the drain finishes, or the checks find the server dead.
	Sticky
)

// A Table has the facts on which phases depend.
type Table struct {
	// Members are the destinations that should be in rotation, sorted by address.
	Members []ipvs.Destination
	// Actual is the entry that the kernel holds, or nil.
	Actual *ipvs.Entry
	// Settled is true once the first decision has been applied.
	Settled bool
	// ReturnsClients is true if persistence sends known clients to destinations with weight 0.
	ReturnsClients bool
}

// PhaseOf returns the phase of the server with an address.
func (r *Roster) PhaseOf(addr netip.AddrPort) Phase {
	if e, isRemoved := r.phases[addr]; isRemoved {
		return e.phase
	}
	if r.FindListed(addr) != nil {
		return Listed
	}
	return Gone
}

// HasOutgoing reports whether any server is [Outgoing].
func (r *Roster) HasOutgoing() bool {
	return slices.ContainsFunc(r.removed, func(srv *server.Server) bool { return r.PhaseOf(srv.Addr()) == Outgoing })
}

// Remove gives a server that is no longer listed its next phase, and returns that.
func (r *Roster) Remove(srv *server.Server, t Table) Phase {
	mayWait := srv.Health() != model.StateDown || srv.StillResponds() || !t.Settled
	switch {
	case srv.IsTakenOut():
		// It has left the rotation already.
	case mayWait && plan.Has(t.Members, srv.Addr()):
		r.keep(srv, Outgoing)
		return Outgoing
	case plan.HasWeight(t.Actual, srv.Addr()):
		r.keep(srv, Due)
		return Due
	}
	if t.ReturnsClients && plan.DestinationAt(t.Actual, srv.Addr()) != nil {
		r.keep(srv, Sticky)
		return Sticky
	}
	return Gone
}

// Restore adds a server from [Roster.Former]. It is [Outgoing] until the kernel has been read.
func (r *Roster) Restore(srv *server.Server) { r.keep(srv, Outgoing) }

func (r *Roster) keep(srv *server.Server, p Phase) {
	if r.phases == nil {
		r.phases = map[netip.AddrPort]entry{}
	}
	r.phases[srv.Addr()] = entry{srv, p}
	r.removed = append(r.removed, srv)
}

// Decided records that a decision applies in full, so that nothing stays in rotation for the sake of a wait.
func (r *Roster) Decided() {
	r.wait = nil
	for addr, e := range r.phases {
		if e.phase == Outgoing {
			r.phases[addr] = entry{e.server, Due}
		}
	}
}

// Advance updates the phases after the kernel has been updated. It returns the servers that are now [Gone], and reports
// whether the result of [Roster.ToSave] has changed.
func (r *Roster) Advance(t Table) (gone server.List, mustSave bool) {
	for _, srv := range r.removed {
		e := r.phases[srv.Addr()]
		next := e.next(t)
		mustSave = mustSave || next.isSaved() != e.phase.isSaved()
		if next == Gone {
			gone = append(gone, srv)
			delete(r.phases, srv.Addr())
		} else if next != e.phase {
			r.phases[srv.Addr()] = entry{srv, next}
		}
	}
	r.compact()
	return gone, mustSave
}

func (e entry) next(t Table) Phase {
	addr := e.server.Addr()
	isMember := plan.Has(t.Members, addr)
	inKernel := plan.DestinationAt(t.Actual, addr)
	switch {
	case isMember && e.phase == Outgoing:
		return Outgoing
	case isMember:
		// The policy function has selected the address for a purpose of its own, such as a sorry server.
		return Gone
	case inKernel == nil:
		return Gone
	case e.server.IsTakenOut():
		return TakenOut
	case inKernel.Weight > 0:
		return Held
	case t.ReturnsClients:
		return Sticky
	}
	return Gone
}

// isSaved is false for [Due], so that an ordinary removal does not have to be saved twice.
func (p Phase) isSaved() bool { return p != Gone && p != Due }

// ToSave returns the servers whose state must survive a restart.
func (r *Roster) ToSave() server.List {
	all := slices.Clip(r.listed)
	for _, srv := range r.removed {
		if r.PhaseOf(srv.Addr()).isSaved() {
			all = append(all, srv)
		}
	}
	return all
}
