package membership

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
)

// List knows which servers belong to one service. It retains the previous ones until it is known what the sources list.
// The zero List is for a service that is not declared yet.
type List struct {
	service *model.Service
	added   members // by code, in the order in which they were added
	sources []*Source
}

// members are servers that the policy's text does not declare.
type members []model.DynamicServer

func (all members) find(addr netip.AddrPort) int {
	return slices.IndexFunc(all, func(m model.DynamicServer) bool { return m.Addr == addr })
}

func (all members) tagBytes() (sum int) {
	for _, m := range all {
		sum += len(m.Tags)
	}
	return sum
}

// asStale returns the servers as they count once their source cannot update them.
func (all members) asStale() members {
	stale := slices.Clone(all)
	for i, m := range stale {
		if m.Failing && !m.Abandoned {
			stale[i].Doubt = cmp.Or(m.Doubt, model.DoubtStale)
		}
	}
	return stale
}

// Add adds a server, or changes one that was added, and reports whether anything changed. It is an
// error if the server does not fit the service, or if there are too many.
func (l *List) Add(m model.DynamicServer) (changed bool, err error) {
	m = m.Named()
	if _, err := l.service.Joining(m); err != nil {
		return false, err
	}
	at := l.added.find(m.Addr)
	switch {
	case at >= 0 && l.added[at] == m:
		return false, nil
	case at >= 0:
		l.added[at] = m
	case len(l.added) == model.MaxMembers:
		return false, fmt.Errorf("limit of %d added servers reached", model.MaxMembers)
	default:
		l.added = append(l.added, m)
	}
	return true, nil
}

// Added returns a server that was added.
func (l *List) Added(addr netip.AddrPort) (m model.DynamicServer, ok bool) {
	if at := l.added.find(addr); at >= 0 {
		return l.added[at], true
	}
	return m, false
}

// AllAdded returns the servers that were added. The list must not be changed.
func (l *List) AllAdded() []model.DynamicServer { return l.added }

// Remove removes a server that was added, and reports whether there was one.
func (l *List) Remove(addr netip.AddrPort) bool {
	at := l.added.find(addr)
	if at < 0 {
		return false
	}
	l.added = slices.Delete(l.added, at, at+1)
	return true
}

// Resolve returns the servers that belong to the service: declared ones, those that code has added,
// and those that sources list. If several have the same address, the first one counts. Rejected has an
// error for each server that does not fit the service any more.
func (l *List) Resolve() (all []server.Declaration, rejected []error) {
	all = make([]server.Declaration, len(l.service.Servers))
	for i := range l.service.Servers {
		all[i].Server = &l.service.Servers[i]
	}
	if len(l.added)+len(l.sources) == 0 {
		return all, nil
	}
	size := len(all) + len(l.added)
	for _, s := range l.sources {
		size += len(s.servers)
	}
	all = slices.Grow(all, size-len(all))
	known := make(map[netip.AddrPort]bool, size)
	for _, d := range all {
		known[d.Destination.Addr] = true
	}
	add := func(origin string, listed members, join func(model.DynamicServer) (*model.Server, error)) {
		for _, m := range listed {
			if known[m.Addr] {
				continue
			}
			decl, err := join(m)
			if err != nil {
				rejected = append(rejected, err)
				continue
			}
			known[m.Addr] = true
			all = append(all, server.Declaration{
				Server: decl, Origin: origin, AtOnce: m.AtOnce, Failing: m.Failing && m.AdminState != "", Doubt: m.Doubt,
				Abandoned: m.Abandoned,
			})
		}
	}
	add(model.OriginAdded, l.added, func(m model.DynamicServer) (*model.Server, error) { return declare(l.service, m) })
	for _, s := range l.sources {
		add(s.decl.ID, s.servers, s.joining)
	}
	return all, rejected
}

// Saved returns the servers that are saved because no text declares them.
func (l *List) Saved() (all []model.Added) {
	for _, m := range l.added {
		all = append(all, model.Added{Origin: model.OriginAdded, DynamicServer: m})
	}
	for _, s := range l.sources {
		for _, m := range s.servers {
			all = append(all, model.Added{Origin: s.decl.ID, DynamicServer: m})
		}
	}
	return all
}

// redeclare gives the list a new declaration of its service. Servers that code has added stay, also
// from before a restart, unless they are declared now.
func (l *List) redeclare(service *model.Service, restored []model.Added) {
	l.service = service
	for _, a := range restored {
		if a.Origin == model.OriginAdded {
			l.added = append(l.added, a.DynamicServer)
		}
	}
	l.added = slices.DeleteFunc(l.added, func(m model.DynamicServer) bool { return service.Declares(m.Addr) })
}

// Sources returns the sources of the service, in the order of their declarations.
func (l *List) Sources() []*Source { return l.sources }

// ID returns the ID of the source's declaration.
func (s *Source) ID() string { return s.decl.ID }

// Members returns the last valid list. It must not be changed.
func (s *Source) Members() []model.DynamicServer { return s.servers }

// Polled reports whether each source has run once, whatever came of it.
func (l *List) Polled() bool {
	return !slices.ContainsFunc(l.sources, func(s *Source) bool { return !s.polled })
}

// LacksResponse reports whether a source has been polled, but has never delivered a list, not even an empty one.
func (l *List) LacksResponse() bool {
	return slices.ContainsFunc(l.sources, func(s *Source) bool { return s.polled && !s.hasResponded })
}

// IsOutdated reports whether a source may have machines that its list lacks. An edited source begins with its old
// list, and the machines of a deleted source may have moved since the last poll. A working watcher needs no poll.
func (l *List) IsOutdated(lastLoad, lastDeletion time.Time) bool {
	return slices.ContainsFunc(l.sources, func(s *Source) bool {
		_, isWatcher := s.decl.Source.(model.Watcher)
		followsChanges := isWatcher && s.problem == ""
		mayMissMove := s.at.Before(lastDeletion) && !followsChanges
		return s.at.Before(lastLoad) || mayMissMove
	})
}

// SkipsBeside reports whether a source both skips entries and lists one of some machines.
func (l *List) SkipsBeside(machines map[netip.Addr]bool) bool {
	isAmongThem := func(m model.DynamicServer) bool { return machines[m.Addr.Addr()] }
	return slices.ContainsFunc(l.sources, func(s *Source) bool { return s.skipped != "" && slices.ContainsFunc(s.servers, isAmongThem) })
}

// Views returns copies of what is known of the sources.
func (l *List) Views() (views []model.SourceView) {
	for _, s := range l.sources {
		views = append(views, model.SourceView{Name: s.decl.ID, Servers: len(s.servers), At: s.at, Problem: cmp.Or(s.problem, s.warning, s.skipped)})
	}
	return views
}

// DropSources removes the sources, which must be stopped. Servers that were added stay.
func (l *List) DropSources() { l.sources = nil }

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
