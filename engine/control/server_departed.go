package control

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
)

// An event about a server has its name, address, tags and origin, also after the server has gone. This file enters
// servers in a [roster.Departed], and describes them from there.

func identityOf(srv *server.Server) roster.Identity {
	return roster.Identity{
		Service: srv.Service().Spec.ServiceKey,
		Addr:    srv.Addr(),
		Name:    srv.Name(),
		Origin:  srv.Origin(),
		Tags:    cmp.Or(srv.Declared().Tags, srv.Service().DeclaredTags[srv.Addr()]),
	}
}

// noteUnlisted registers those of a service's saved servers that it no longer lists, and returns them.
func (r *shared) noteUnlisted(s *service, saved []model.Added) (unlisted []roster.Identity) {
	// If several sources have listed an address, the first one counts.
	seen := map[netip.AddrPort]bool{}
	for _, a := range saved {
		if s.server(a.Addr) != nil || seen[a.Addr] {
			continue
		}
		seen[a.Addr] = true
		id := roster.Identity{Service: s.key(), Addr: a.Addr, Name: a.Name, Origin: a.Origin, Tags: a.Tags}
		r.departed.Add(id)
		unlisted = append(unlisted, id)
	}
	return unlisted
}

// departedView describes a server of which only the identity is left.
func departedView(id roster.Identity) *model.ServerView {
	return &model.ServerView{
		Service:     id.Service,
		Name:        cmp.Or(id.Name, id.Addr.String()),
		Origin:      id.Origin,
		Tags:        id.Tags,
		Destination: ipvs.Destination{Addr: id.Addr},
		Since:       time.Now(),
	}
}

// expireDeparted forgets the servers about which no further event can come.
func (e *Engine) expireDeparted(ctx context.Context) {
	register := &e.shared.departed
	if register.IsEmpty() {
		return
	}
	err := e.readLoops(ctx, everyLoop, func(l policyLoop) {
		for key, s := range l.services.all() {
			for _, srv := range s.roster.Removed() {
				register.Renew(key, srv.Addr())
			}
			for _, d := range s.drains.Draining() {
				register.Renew(key, d.Destination.Addr)
			}
		}
	})
	if err == nil {
		register.Expire(func(key ipvs.ServiceKey) bool { return e.shared.peek(key) != nil })
	}
}
