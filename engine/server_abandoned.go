package engine

import (
	"net/netip"

	"luavs/engine/model"
	"luavs/engine/server"
)

// isAbandoned reports whether a server is dead, and stays only because its source's empty list was refused. It must
// leave, because whatever next responds at its address may be another application.
func (s *service) isAbandoned(srv *server.Server) bool {
	return s.listed.ListsNobody(srv.Origin()) && !srv.Removed() && srv.AcceptsNoConnections()
}

// forgetAbandoned takes those servers off the lists of their sources.
func (s *service) forgetAbandoned() {
	addrs := map[netip.AddrPort]bool{}
	for _, srv := range s.roster.Listed() {
		if s.isAbandoned(srv) {
			addrs[srv.Addr()] = true
		}
	}
	s.listed.Forget(addrs)
}

// abandonedServers are those that have left in this way. A handler of the event removed may destroy the machine, and
// the empty list may be an error, so the event waits for a valid list that lacks the server.
type abandonedServers []*model.ServerView

// add takes the event of a removal, which only the history gets immediately.
func (all *abandonedServers) add(events *eventLog, removal event) {
	removal.reason = "dead, and " + removal.reason
	events.journalEvent(removal)
	*all = append(*all, removal.view)
}

// report raises the events that a valid list has confirmed, and gives up those that none can confirm.
func (all *abandonedServers) report(events *eventLog, s *service) {
	var waiting abandonedServers
	for _, v := range *all {
		isListedAgain := s.roster.Listed().Find(v.Destination.Addr) != nil
		switch {
		case isListedAgain, isDeletedSource(s, v.Origin):
			continue
		case s.listed.HasValidList(v.Origin):
			events.enqueue(event{kind: model.EventRemoved, service: s, view: v, reason: "no longer listed by " + v.Origin})
		default:
			waiting = append(waiting, v)
		}
	}
	*all = waiting
}
