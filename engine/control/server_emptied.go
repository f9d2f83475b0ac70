package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/config"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/roster"
)

// If the empty list of a source is refused, its servers stay, but those that are gone are abandoned.
//
// A data file that leaves a virtual server without servers is treated like a source that returns an empty list. The
// former servers become the last valid list of emptiedList, so they are checked, saved, reported and abandoned like any
// other such list.

var emptiedList = model.Discovery{ID: "data.load", Source: noServers{}, Every: time.Minute, Timeout: time.Minute, IsFile: true}

type noServers struct{}

// List implements [model.Source].
func (noServers) List(context.Context) (model.Listing, error) {
	return model.Listing{WhyEmpty: "restore the file, or run luavs reload to remove the servers"}, nil
}

// keepIfEmptied takes the next declaration of a service and its restored servers. If the service is to keep its
// servers, it returns the declaration with emptiedList, and adds them to the restored ones.
func (l *loop) keepIfEmptied(s *service, decl *model.Service, restored []model.Added) (*model.Service, []model.Added) {
	isEmpty := len(decl.Servers)+len(decl.Sources) == 0
	if !isEmpty || decl.Spec.IsMonitor() || l.config.emptying == config.EmptiedOnRequest {
		return decl, restored
	}
	saved := cmp.Or(l.shared.peek(decl.Spec.ServiceKey), s.lastSaved)
	restored = slices.Clone(restored)
	if l.config.emptying == config.EmptiedByData {
		for _, m := range lastDeclared(s.decl, saved) {
			restored = append(restored, model.Added{Origin: emptiedList.ID, DynamicServer: m})
		}
	}
	isKept := func(a model.Added) bool { return a.Origin == emptiedList.ID }
	restored = slices.DeleteFunc(restored, func(a model.Added) bool { return isKept(a) && !s.canCheck(a.DynamicServer, decl, saved) })
	if !slices.ContainsFunc(slices.Concat(s.listed.Saved(), restored), isKept) {
		return decl, restored
	}
	keeping := *decl
	keeping.Sources = []model.Discovery{emptiedList}
	keeping.Join = joinAsBefore(decl, s.roster.Listed())
	return &keeping, restored
}

// canCheck reports whether a server would still have its checks if it were kept. Without them, a dead server or a
// replica would get clients, which is worse than having no server. The saved state may be nil.
func (s *service) canCheck(m model.DynamicServer, decl *model.Service, saved *model.SavedService) bool {
	last := saved.Server(m.Addr)
	if srv := s.server(m.Addr); srv != nil {
		if roster.IsPortable(*srv.Declared()) {
			return true
		}
		last = new(srv.Saved(nil))
	}
	joined, err := decl.Joining(m)
	return err == nil && last != nil && roster.HasChecks(joined, last.Checks)
}

// lastDeclared returns the servers of the previous declaration or, if that is nil, the declared servers in the saved
// state, which may be nil too.
func lastDeclared(previous *model.Service, saved *model.SavedService) (all []model.DynamicServer) {
	switch {
	case previous != nil:
		for _, srv := range previous.Servers {
			m := model.DynamicServer{Addr: srv.Destination.Addr, Name: srv.Name, Weight: srv.Destination.Weight}
			// A tier has no effect on a declared server, and must not begin to have one.
			if tags := previous.DeclaredTags[m.Addr]; tags.Tier() == 0 {
				m.Tags = tags
			}
			all = append(all, m)
		}
	case saved != nil:
		isDynamic := map[netip.AddrPort]bool{}
		for _, a := range saved.Added {
			isDynamic[a.Addr] = true
		}
		for _, srv := range saved.Servers {
			if srv.Removed == nil && !isDynamic[srv.Addr] {
				all = append(all, model.DynamicServer{Addr: srv.Addr, Weight: srv.Declared})
			}
		}
	}
	return all
}

// joinAsBefore returns a [model.Service.Join] that leaves the kept servers their own forwarding, and their checks.
// Those that end with the replaced policy are the virtual server's own; see [service.canCheck].
func joinAsBefore(decl *model.Service, servers server.List) func(model.DynamicServer) (model.Server, error) {
	kept := map[netip.AddrPort]*model.Server{}
	for _, srv := range servers {
		if srv.Origin() != model.OriginAdded {
			kept[srv.Addr()] = srv.Declared()
		}
	}
	return func(m model.DynamicServer) (model.Server, error) {
		before := kept[m.Addr]
		if before == nil {
			return decl.Joining(m)
		}
		if roster.IsPortable(*before) {
			return *before, nil
		}
		joined, err := decl.Joining(m)
		joined.Destination = before.Destination
		return joined, err
	}
}

// mustAbandon reports whether a server is gone, and stays only because its source's empty list was refused. It must not
// return by passing its checks, because whatever next responds at its address may be another application.
//
// It stays down instead of being removed, because the list may be wrong. Its alert then stays open, no handler of the
// event removed destroys its machine, and an operator can force it up. A server that the last list had taken out stays
// out as it is, so that no remedy restarts it while somebody works on it.
func (s *service) mustAbandon(srv *server.Server) bool {
	if !s.listed.ListsNobody(srv.Origin()) {
		return false
	}
	isOutAlready := srv.Removed() || srv.IsAbandoned() || srv.AdminStateOf(model.OwnerSource).Kind != ""
	return !isOutAlready && srv.IsGone()
}

// abandonGoneServers notes those servers in the lists of their sources.
func (s *service) abandonGoneServers() {
	addrs := map[netip.AddrPort]bool{}
	for _, srv := range s.roster.Listed() {
		if s.mustAbandon(srv) {
			addrs[srv.Addr()] = true
		}
	}
	s.listed.Abandon(addrs)
}
