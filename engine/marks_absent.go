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

// A registry drops a server that reboots, which is just when an operator has it in maintenance. So the
// operator's mark waits for the server. It ends if the address returns under another name, because addresses
// are reused.

// maxAbsence is how long a mark waits for its server.
const maxAbsence = time.Hour

// absencesOf returns the marks that wait for an address.
func (s *service) absencesOf(addr netip.AddrPort) (found []model.Absent) {
	for _, a := range s.absent {
		if a.Addr == addr {
			found = append(found, a)
		}
	}
	return found
}

// absentMarks is absencesOf as a set.
func (s *service) absentMarks(addr netip.AddrPort) (all marks.Set) {
	for _, a := range s.absencesOf(addr) {
		all = append(all, a.Mark)
	}
	return all
}

// setAbsentMarks replaces the marks that wait for an address, of which there must be some.
func (l *loop) setAbsentMarks(s *service, addr netip.AddrPort, all marks.Set) {
	absence, before := s.absencesOf(addr)[0], s.absentMarks(addr)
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
			l.replicaOf(s).PublishAbsent(addr, model.Mark{Owner: m.Owner})
		}
	}
	l.changes.add(s, rotationChanged)
}

// dropAbsences forgets the marks that wait for an address.
func (s *service) dropAbsences(addr netip.AddrPort) {
	s.absent = slices.DeleteFunc(slices.Clone(s.absent), func(a model.Absent) bool { return a.Addr == addr })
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

// endAbsence gives a new server the marks that have waited for it, if any.
func (l *loop) endAbsence(s *service, addr netip.AddrPort, name string, now time.Time) {
	waiting := s.absencesOf(addr)
	if len(waiting) == 0 {
		return
	}
	s.dropAbsences(addr)
	for _, absent := range slices.Backward(waiting) { // the newest comes last, and is in effect again
		if absent.Name == name && now.Sub(absent.Since) < maxAbsence {
			s.storeMarks(addr, s.marks[addr].With(absent.Mark).Drained(absent.Mark.Out))
			l.watchExpiry(s.marks[addr])
			continue
		}
		l.logMarkEnded(s, absent)
		l.replicaOf(s).Retract(addr, absent.Mark)
	}
}

// expireAbsences ends the marks that have waited for too long.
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
	l.log.Info("server has not returned; discarding its administrative state", "service", s.decl.Name, "server", a.Name, "state", a.Mark.Kind)
}
