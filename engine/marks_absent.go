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
		// Only the mark of the current command has no start time yet. It thus differs from the stored one, and is
		// published even if an operator repeats the command. The other marks are exact copies, and compare as equal.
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
	var noEnd time.Time
	for _, a := range saved {
		// The clock may have been set back since the state was saved, which must not prolong the absence.
		a.Since, _ = clampToNow(a.Since, noEnd, now)
		a.Mark = restoredMark(a.Mark, now)
		s.absent.add(a)
	}
}

// beginAbsence keeps the operators' marks of a server that its source no longer lists.
func (s *service) beginAbsence(srv *server.Server, now time.Time) {
	// A server that the policy declared, or that a command added, was removed on purpose and is not expected back.
	isDiscovered := srv.Origin() != "" && srv.Origin() != model.OriginAdded
	if !isDiscovered {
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

	// Of the marks of operators, the one that is added last takes effect. The list begins with the mark that was in
	// effect, so it is restored backwards.
	for _, absent := range slices.Backward(waiting) {
		isSameServer := absent.Name == name && now.Sub(absent.Since) < maxAbsence
		if isSameServer {
			restored := s.marks[addr].With(absent.Mark)
			// With does not keep the time at which the server left the kernel's table, so that is restored separately.
			restored = restored.Drained(absent.Mark.Out)
			s.storeMarks(addr, restored)
			l.watchExpiry(restored)
			continue
		}

		// The command that is shared with the other directors must end too, or it would apply to the new server.
		l.logMarkEnded(s, absent)
		l.replicaOf(s).Retract(addr, absent.Mark)
	}
}

// expireAbsences discards the marks of servers that have been absent for maxAbsence. Unlike endAbsence, it need not
// tell the other directors: replication ends a shared command that has neither a server nor an absence.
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

// logMarkEnded logs that the mark of an absent server is discarded. The server also counts as not having returned if
// its address is back under another name or after maxAbsence, because that is taken to be a different server.
func (l *loop) logMarkEnded(s *service, a model.Absent) {
	l.log.Info("server has not returned; discarding its administrative state",
		"service", s.decl.Name, "server", a.Name, "state", a.Mark.Kind)
}
