package membership

import (
	"net/netip"
	"slices"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// previous returns the servers that have belonged to a service, and those from before a restart that
// sources listed. Servers that code added are not among the latter: they belong to the service anyway.
func previous(servers server.List, restored []model.Added) members {
	all := make(members, 0, len(servers)+len(restored))
	for _, srv := range servers {
		decl := srv.Declared()
		m := model.DynamicServer{
			Addr: srv.Addr(), Name: decl.Name, Weight: decl.Destination.Weight, Tags: decl.Tags, AdminState: srv.AdminStateOf(model.OwnerSource).Kind,
		}
		if srv.FailsInRegistry() {
			m.AdminState, m.Failing = model.AdminDrain, true
			m.Doubt, m.Abandoned = srv.RegistryDoubt(), srv.IsAbandoned()
		}
		all = append(all, m)
	}
	for _, a := range restored {
		if a.Origin != model.OriginAdded {
			all = append(all, a.DynamicServer)
		}
	}
	return all
}

// retain keeps servers until it is known what the sources list: each source without a valid
// list counts as listing the servers that would not belong to the service otherwise. They are
// checked and saved like others, and are removed when the last such source has a list without
// them. It reports whether there are any.
func (l *List) retain(servers members) bool {
	var open []*Source
	for _, s := range l.sources {
		if !s.hasList {
			s.servers = nil
			open = append(open, s)
		}
	}
	if len(open) == 0 || len(servers) == 0 {
		return false
	}
	known := map[netip.AddrPort]bool{}
	all, _ := l.Resolve()
	for _, d := range all {
		known[d.Destination.Addr] = true
	}
	var retained members
	for _, m := range servers {
		if !known[m.Addr] {
			known[m.Addr] = true
			retained = append(retained, m)
		}
	}
	slices.SortFunc(retained, func(a, b model.DynamicServer) int { return a.Addr.Compare(b.Addr) })
	for _, s := range open {
		s.servers = retained
	}
	return len(retained) > 0
}

// ListsNobody reports whether an origin of servers is a source that has them only because its empty list was refused.
func (l *List) ListsNobody(origin string) bool {
	return slices.ContainsFunc(l.sources, func(s *Source) bool { return s.listsNobody && s.decl.ID == origin })
}

// Abandon makes servers fail in the sources that have them only because an empty list was refused.
func (l *List) Abandon(addrs map[netip.AddrPort]bool) {
	for _, s := range l.sources {
		if !s.listsNobody {
			continue
		}
		s.servers = slices.Clone(s.servers) // Sources without a list share their servers.
		for i := range s.servers {
			m := &s.servers[i]
			if addrs[m.Addr] {
				m.AdminState, m.Failing, m.Doubt, m.LastResort, m.Abandoned = model.AdminDrain, true, "", false, true
			}
		}
	}
}

// RetainInRotation keeps the servers that the kernel has in rotation and that nothing
// declares, if a source has failed since the start and no list of it is known: it may have
// listed them. It reports whether there are any.
func (l *List) RetainInRotation(in *ipvs.Entry) bool {
	failed := func(s *Source) bool { return s.polled && !s.hasList && s.servers == nil }
	return slices.ContainsFunc(l.sources, failed) && l.retain(l.inRotation(in))
}

// inRotation returns the destinations of an entry, perhaps none, that have a weight and may be servers.
func (l *List) inRotation(e *ipvs.Entry) (all members) {
	if e == nil {
		return nil
	}
	for _, d := range e.Destinations {
		if d.Weight > 0 && !l.service.IsDeclaredSorry(d.Addr) {
			all = append(all, model.DynamicServer{Addr: d.Addr, Weight: d.Weight})
		}
	}
	return all
}
