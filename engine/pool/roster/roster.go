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
