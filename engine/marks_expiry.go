package engine

import (
	"net/netip"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// A mark (a drain or a maintenance) can have an expiry time. Each director ends an expired mark by its own clock, so
// expiry depends neither on the cluster nor on the director that set the mark.

// watchExpiry makes sure that the loop wakes up when the first of the marks expires.
func (l *loop) watchExpiry(all marks.Set) {
	for _, m := range all {
		if m.Expires.IsZero() {
			continue
		}
		due := schedule.Earliest(l.queue.When(&l.marksDue), m.Expires)
		l.marksDue.Run = l.expireMarks
		l.queue.Schedule(&l.marksDue, due)
	}
}

// expireMarks ends all marks that have expired, and schedules the next expiry.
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

// expireMark ends one mark, records that in the event history, and tells the other directors.
func (l *loop) expireMark(s *service, addr netip.AddrPort, m model.Mark) {
	before := s.marks[addr]
	// A mark without a kind removes the mark of its owner.
	after := before.With(model.Mark{Owner: m.Owner})
	srv := s.server(addr)
	if srv == nil {
		s.storeMarks(addr, after)
		return
	}
	why := "the " + string(m.Kind) + " has expired"
	l.events.journal.Add(l.name, s.subject(srv), journal.Resume, resumeReason(why, after), m.By)
	l.markServer(s, srv, after)
	l.replicaOf(s).PublishExpiry(addr, m, before, why)
}
