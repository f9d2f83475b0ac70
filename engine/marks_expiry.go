package engine

import (
	"net/netip"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// Each director ends an expired mark by its own clock, so that needs neither etcd nor the director that set it.

// watchExpiry makes sure that the loop wakes when the first of some marks expires.
func (l *loop) watchExpiry(all marks.Set) {
	for _, m := range all {
		if !m.Expires.IsZero() {
			l.marksDue.Run = l.expireMarks
			l.queue.Schedule(&l.marksDue, schedule.Earliest(l.queue.When(&l.marksDue), m.Expires))
		}
	}
}

// expireMarks ends the marks whose time is over, and waits for the next one.
func (l *loop) expireMarks(now time.Time) {
	for _, s := range l.services.all() {
		for addr, all := range s.marks {
			for _, m := range all {
				if !m.Expires.IsZero() && !m.Expires.After(now) {
					l.expireMark(s, addr, m)
				}
			}
			l.watchExpiry(s.marks[addr])
		}
	}
}

func (l *loop) expireMark(s *service, addr netip.AddrPort, m model.Mark) {
	before := s.marks[addr]
	after := before.With(model.Mark{Owner: m.Owner})
	srv := s.server(addr)
	if srv == nil {
		s.storeMarks(addr, after)
		return
	}
	why := "the " + string(m.Kind) + " has expired"
	l.events.journal.Add(l.name, s.subject(srv), journal.Resume, why, m.By)
	l.markServer(s, srv, after)
	l.replicaOf(s).PublishExpiry(addr, m, before, why)
}
