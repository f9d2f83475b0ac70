// Package roster owns the servers of one virtual server, from their declaration until they get no more clients.
// docs/design.md draws their phases.
//
// A roster starts no checks and changes no table. The policy's loop tells it what has happened, and acts on its answers.
package roster

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A Roster has at most one server for each address. The zero Roster is empty.
type Roster struct {
	listed server.List
	// index is built on the first lookup in a large pool.
	index *server.Index

	// removed has the servers in the phases after [Listed], in the order of their removal, and phases finds them.
	removed server.List
	phases  map[netip.AddrPort]entry

	// wait is nil while decisions apply in full, because there may be thousands of rosters.
	wait *wait
}

// A wait has the members that no decision has selected. They need not be servers.
type wait struct {
	initial  []ipvs.Destination
	standIns []ipvs.Destination
}

type entry struct {
	server *server.Server
	phase  Phase
}

// All returns the listed servers, followed by the removed ones.
func (r *Roster) All() server.List {
	if len(r.removed) == 0 {
		return r.listed
	}
	return slices.Concat(r.listed, r.removed)
}

// Removed returns the servers that are no longer listed, but not [Gone]. The result is valid until the roster changes.
func (r *Roster) Removed() server.List { return r.removed }

// Listed returns the servers that are declared, added or discovered. The policy sees no others.
func (r *Roster) Listed() server.List { return r.listed }

// SetListed replaces the listed servers. Removed servers among them are [Listed] again. The caller passes those that
// are missing to [Roster.Remove].
func (r *Roster) SetListed(servers server.List) {
	r.listed = servers
	r.index = nil
	for _, srv := range servers {
		delete(r.phases, srv.Addr())
	}
	r.compact()
}

// compact drops the removed servers that have no phase any more.
func (r *Roster) compact() {
	if len(r.phases) == 0 {
		// A map never shrinks, so it is released after a large removal.
		r.removed, r.phases = nil, nil
	}
	if len(r.phases) < len(r.removed) {
		r.removed = slices.DeleteFunc(r.removed, func(srv *server.Server) bool { return r.FindRemoved(srv.Addr()) == nil })
	}
}

// Find returns the listed or removed server with an address, or nil.
func (r *Roster) Find(addr netip.AddrPort) *server.Server {
	if srv := r.FindRemoved(addr); srv != nil {
		return srv
	}
	return r.FindListed(addr)
}

// FindListed returns the listed server with an address, or nil.
func (r *Roster) FindListed(addr netip.AddrPort) *server.Server {
	if len(r.listed) < model.IndexFrom {
		return r.listed.Find(addr)
	}
	if r.index == nil {
		r.index = new(r.listed.Index())
	}
	const noPositionHint = 0
	return r.index.Find(noPositionHint, addr)
}

// FindRemoved returns the removed server with an address, or nil.
func (r *Roster) FindRemoved(addr netip.AddrPort) *server.Server { return r.phases[addr].server }

// Adopt records what was in rotation when the kernel was first read.
func (r *Roster) Adopt(members []ipvs.Destination) { r.wait = &wait{initial: members} }

// Initial returns the members of [Roster.Adopt], until a decision applies.
func (r *Roster) Initial() []ipvs.Destination { return cmp.Or(r.wait, &wait{}).initial }

// Wait records the members that stay against a decision, until a new server is up.
func (r *Roster) Wait(standIns []ipvs.Destination) {
	r.wait = &wait{initial: r.Initial(), standIns: standIns}
}

// StandIns returns the members of [Roster.Wait], until a decision applies.
func (r *Roster) StandIns() []ipvs.Destination { return cmp.Or(r.wait, &wait{}).standIns }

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
