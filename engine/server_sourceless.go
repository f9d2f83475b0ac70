package engine

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
)

// sourcelessServers are those that have left because an edit has deleted their source. A handler of the event removed
// may destroy the machine, so the event waits until it is known that the source has not just moved to another service.
type sourcelessServers struct{ waiting []event }

// add takes a server that has left its service at a load, if that is because its source was deleted.
func (all *sourcelessServers) add(s *service, v *model.ServerView) {
	isDiscovered := v.Origin != "" && v.Origin != model.OriginAdded
	hasSource := slices.ContainsFunc(s.decl.Sources, func(d model.Discovery) bool { return d.ID == v.Origin })
	if isDiscovered && !hasSource {
		reason := "no longer listed by " + v.Origin
		all.waiting = append(all.waiting, event{kind: model.EventRemoved, service: s, view: v, reason: reason})
	}
}

// report raises the events once all sources of the policy have responded. It leaves out a server that has returned, or
// whose machine is a server of another service.
func (all *sourcelessServers) report(services *serviceSet, events *eventLog) {
	if len(all.waiting) == 0 {
		return
	}
	for s := range services.inOrder() {
		if !s.listed.Polled() || s.listed.LacksResponse() {
			return
		}
	}
	users := map[netip.Addr][]*service{}
	for s := range services.inOrder() {
		for _, srv := range s.roster.Listed() {
			machine := srv.Addr().Addr()
			users[machine] = append(users[machine], s)
		}
	}
	for _, e := range all.waiting {
		addr := e.view.Destination.Addr
		servesElsewhere := slices.ContainsFunc(users[addr.Addr()], func(s *service) bool { return s != e.service })
		if !servesElsewhere && e.service.server(addr) == nil {
			events.record(e)
		}
	}
	all.waiting = nil
}
