package engine

import (
	"cmp"
	"maps"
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

// absences holds the records of a service's absent servers. A server has one record for each of its marks, and the mark
// in effect is the first. The zero value is empty.
type absences struct {
	byAddr map[netip.AddrPort][]model.Absent
	// sorted caches the result of all. It is nil after a change.
	sorted []model.Absent
}

// of returns the records of the server with an address.
func (a *absences) of(addr netip.AddrPort) []model.Absent { return a.byAddr[addr] }

// marksOf returns the marks of the server with an address.
func (a *absences) marksOf(addr netip.AddrPort) (all marks.Set) {
	for _, record := range a.of(addr) {
		all = append(all, record.Mark)
	}
	return all
}

// all returns the records of all servers, sorted by address. Views and the saved state may keep the list, because later
// changes do not affect it.
func (a *absences) all() []model.Absent {
	if a.sorted == nil {
		for _, addr := range slices.SortedFunc(maps.Keys(a.byAddr), netip.AddrPort.Compare) {
			a.sorted = append(a.sorted, a.byAddr[addr]...)
		}
	}
	return a.sorted
}

func (a *absences) add(record model.Absent) {
	if a.byAddr == nil {
		a.byAddr = map[netip.AddrPort][]model.Absent{}
	}
	a.byAddr[record.Addr] = append(a.byAddr[record.Addr], record)
	a.sorted = nil
}

// drop forgets the server with an address.
func (a *absences) drop(addr netip.AddrPort) {
	delete(a.byAddr, addr)
	a.sorted = nil
}

// setAbsentMarks replaces the marks of an absent server, and publishes the differences to the other directors. The
// server must have at least one mark already.
func (l *loop) setAbsentMarks(s *service, addr netip.AddrPort, all marks.Set) {
	absence := s.absent.of(addr)[0]
	before := s.absent.marksOf(addr)
	s.absent.drop(addr)
	for _, m := range all {
		absence.Mark = m
		absence.Mark.Since = cmp.Or(m.Since, time.Now())
		s.absent.add(absence)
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

// restoreAbsences continues the absences of a service from its saved state.
func (s *service) restoreAbsences(saved []model.Absent, now time.Time) {
	for _, a := range saved {
		a.Since, _ = clampToNow(a.Since, time.Time{}, now)
		a.Mark = restoredMark(a.Mark, now)
		s.absent.add(a)
	}
}

// beginAbsence keeps the operators' marks of a server that its source no longer lists.
func (s *service) beginAbsence(srv *server.Server, now time.Time) {
	if srv.Origin() == "" || srv.Origin() == model.OriginAdded {
		return
	}
	for _, mark := range s.marks[srv.Addr()] {
		if mark.Owner.Kind() == model.OwnerOperator {
			s.absent.add(model.Absent{Addr: srv.Addr(), Name: srv.Name(), Since: now, Mark: mark})
		}
	}
}

// endAbsence gives a server that has returned the marks that were kept for it, if there are any.
func (l *loop) endAbsence(s *service, addr netip.AddrPort, name string, now time.Time) {
	waiting := s.absent.of(addr)
	if len(waiting) == 0 {
		return
	}
	s.absent.drop(addr)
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
		for _, absent := range s.absent.all() {
			if now.Sub(absent.Since) >= maxAbsence {
				s.absent.drop(absent.Addr)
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
