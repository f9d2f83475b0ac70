package engine

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/server"
)

// Service discovery drops a server while it reboots, which is just when an operator has it in maintenance. The
// operator's marks (drains and maintenance) are therefore kept for the absent server, and apply again when it returns.
// They are discarded if the address returns under another name, because addresses are reused.

// maxAbsence is how long the marks of an absent server are kept.
const maxAbsence = time.Hour

// absencesOf returns the records of the absent server with an address. There is one for each of its marks.
func (s *service) absencesOf(addr netip.AddrPort) (found []model.Absent) {
	for _, a := range s.absent {
		if a.Addr == addr {
			found = append(found, a)
		}
	}
	return found
}

// absentMarks returns the marks of the absent server with an address.
func (s *service) absentMarks(addr netip.AddrPort) (all marks.Set) {
	for _, a := range s.absencesOf(addr) {
		all = append(all, a.Mark)
	}
	return all
}

// setAbsentMarks replaces the marks of an absent server, and publishes the differences to the other directors. The
// server must have at least one mark already.
func (l *loop) setAbsentMarks(s *service, addr netip.AddrPort, all marks.Set) {
	absence := s.absencesOf(addr)[0]
	before := s.absentMarks(addr)
	s.dropAbsences(addr)
	for _, m := range all {
		absence.Mark = m
		absence.Mark.Since = cmp.Or(m.Since, time.Now())
		s.absent = append(s.absent, absence)
		if m != before.Of(m.Owner) {
			l.replicaOf(s).PublishAbsent(addr, m)
		}
	}
	for _, m := range before {
		if all.Of(m.Owner).Kind == "" {
			// A mark without a kind ends the mark of its owner.
			l.replicaOf(s).PublishAbsent(addr, model.Mark{Owner: m.Owner})
		}
	}
	l.changes.add(s, rotationChanged)
}

// dropAbsences forgets the absent server with an address. It copies the list, which the saved state shares.
func (s *service) dropAbsences(addr netip.AddrPort) {
	s.absent = filter(s.absent, func(a model.Absent) bool { return a.Addr != addr })
}

// restoreAbsences continues the absences of a service from its saved state.
func (s *service) restoreAbsences(saved []model.Absent, now time.Time) {
	for _, a := range saved {
		a.Since, _ = clampToNow(a.Since, time.Time{}, now)
		a.Mark = restoredMark(a.Mark, now)
		s.absent = append(s.absent, a)
	}
}

// beginAbsence keeps the operators' marks of a server that its source no longer lists.
func (s *service) beginAbsence(srv *server.Server, now time.Time) {
	if srv.Origin() == "" || srv.Origin() == model.OriginAdded {
		return
	}
	for _, mark := range s.marks[srv.Addr()] {
		if mark.Owner.Kind() == model.OwnerOperator {
			absent := model.Absent{Addr: srv.Addr(), Name: srv.Name(), Since: now, Mark: mark}
			s.absent = append(slices.Clip(s.absent), absent)
		}
	}
}

// endAbsence gives a server that has returned the marks that were kept for it, if there are any.
func (l *loop) endAbsence(s *service, addr netip.AddrPort, name string, now time.Time) {
	waiting := s.absencesOf(addr)
	if len(waiting) == 0 {
		return
	}
	s.dropAbsences(addr)
	// The mark that was in effect is first in the list. It is set last, so that it takes effect again.
	for _, absent := range slices.Backward(waiting) {
		if absent.Name == name && now.Sub(absent.Since) < maxAbsence {
			restored := s.marks[addr].With(absent.Mark).Drained(absent.Mark.Out)
			s.storeMarks(addr, restored)
			l.watchExpiry(restored)
			continue
		}
		l.logMarkEnded(s, absent)
		l.replicaOf(s).Retract(addr, absent.Mark)
	}
}

// expireAbsences discards the marks of servers that have been absent for maxAbsence.
func (l *loop) expireAbsences(now time.Time) {
	for _, s := range l.services.declared {
		for _, absent := range s.absent {
			if now.Sub(absent.Since) >= maxAbsence {
				s.dropAbsences(absent.Addr)
				l.logMarkEnded(s, absent)
				l.changes.add(s, rotationChanged)
			}
		}
	}
}

func (l *loop) logMarkEnded(s *service, a model.Absent) {
	l.log.Info("server has not returned; discarding its administrative state",
		"service", s.decl.Name, "server", a.Name, "state", a.Mark.Kind)
}
