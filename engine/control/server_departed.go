package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/roster"
	"luavs/ipvs"
)

// An event about a server has its name, address, tags and origin, also after the server has gone. This file enters
// servers in a [roster.Departed], describes them from there, and raises the events that have had to wait.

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

// sourcelessServers are those that have left because an edit has deleted their source. A handler of the event removed
// may destroy the machine, so the event waits until it is known that no policy uses that machine.
type sourcelessServers struct {
	// These change only during a request to [Engine.Run], which guards them.
	waiting      []*model.ServerView
	lastDeletion time.Time
	machines     map[deletedSource]map[netip.Addr]bool // all that each has listed, even those that stay

	lacksPolicies atomic.Bool
}

type deletedSource struct {
	service ipvs.ServiceKey
	id      string
}

// SetLacksPolicies says whether the present text of some policy is not active, as when it was rejected. A deleted source
// may have moved there, so its servers raise no event meanwhile.
func (e *Engine) SetLacksPolicies(lacks bool) { e.shared.sourceless.lacksPolicies.Store(lacks) }

func isDeletedSource(s *service, origin string) bool {
	isSource := origin != "" && origin != model.OriginAdded && origin != emptiedList.ID
	return isSource && !slices.ContainsFunc(s.decl.Sources, func(d model.Discovery) bool { return d.ID == origin })
}

// noteLists takes a service that has its new declaration, but still the lists of its old sources.
func (all *sourcelessServers) noteLists(s *service, restored []model.Added) {
	for _, listed := range slices.Concat(s.listed.Saved(), restored) {
		if !isDeletedSource(s, listed.Origin) {
			continue
		}
		if all.machines == nil {
			all.machines = map[deletedSource]map[netip.Addr]bool{}
		}
		source := deletedSource{service: s.key(), id: listed.Origin}
		if all.machines[source] == nil {
			all.machines[source] = map[netip.Addr]bool{}
		}
		all.machines[source][listed.Addr.Addr()] = true
	}
}

// add takes a server that has left its service at a load, if that is because an edit has deleted its source.
func (all *sourcelessServers) add(l *loop, s *service, v *model.ServerView) {
	if isDeletedSource(s, v.Origin) && !l.config.isUnedited {
		all.waiting = append(all.waiting, v)
		all.lastDeletion = time.Now()
	}
}

// report raises the events of the machines that are no longer in use. It must run in [Engine.do], so that no load
// comes between reading and raising.
func (all *sourcelessServers) report(ctx context.Context, loops loopSet) error {
	if len(all.waiting) == 0 {
		all.machines = nil
		return nil
	}
	inUse := map[netip.Addr]bool{}
	isKnown := !all.lacksPolicies.Load()
	for _, l := range loops {
		isComplete := true
		err := l.read(ctx, func() {
			all.dropIfSkipped(l)
			isComplete = collectMachines(l, all.lastDeletion, inUse)
		})
		if err != nil {
			return err
		}
		isKnown = isKnown && isComplete
	}

	// A machine that is in use again stops waiting at once. If it leaves later, that raises an event of its own.
	all.waiting = filter(all.waiting, func(v *model.ServerView) bool { return !inUse[v.Destination.Addr.Addr()] })
	if !isKnown {
		return nil
	}

	gone := all.waiting
	all.waiting = nil
	for _, l := range loops {
		err := l.read(ctx, func() {
			for _, v := range gone {
				if s := l.services.declared[v.Service]; s != nil {
					l.events.record(event{kind: model.EventRemoved, service: s, view: v, reason: "no longer listed by " + v.Origin})
				}
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dropIfSkipped gives up the events for the machines of a deleted source if some have moved to a source that skips
// entries, because the others may be those entries. Waiting for a valid list could take for ever.
func (all *sourcelessServers) dropIfSkipped(l *policyLoop) {
	for s := range l.services.inOrder() {
		for _, machines := range all.machines {
			if s.listed.SkipsBeside(machines) {
				all.waiting = filter(all.waiting, func(v *model.ServerView) bool { return !machines[v.Destination.Addr.Addr()] })
			}
		}
	}
}

// collectMachines adds the IP addresses of a policy's servers to inUse. They are incomplete while a list is outdated.
func collectMachines(l *policyLoop, lastDeletion time.Time, inUse map[netip.Addr]bool) (isComplete bool) {
	isComplete = true
	for s := range l.services.inOrder() {
		if s.pending.has(stepMembers) || s.listed.IsOutdated(l.config.since, lastDeletion) {
			isComplete = false
			continue
		}
		for _, srv := range s.roster.Listed() {
			inUse[srv.Addr().Addr()] = true
		}
		for _, sorry := range s.decl.SorryServers {
			inUse[sorry.Addr.Addr()] = true
		}
	}
	return isComplete
}
