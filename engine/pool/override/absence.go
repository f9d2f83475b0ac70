package override

import (
	"net/netip"
	"time"

	"luavs/engine/model"
)

// maxAbsence is how long an operator's command waits for a server that its source has dropped. Service
// discovery drops a server while it reboots, which is just when an operator has it in maintenance.
const maxAbsence = time.Hour

func isAbsent(r *Record) bool { return !r.Absence.Since.IsZero() }

// canWait reports whether a command is kept while its server is absent. One that adds the server ends the absence, and
// whoever has forced a server knows nothing of the one that returns.
func canWait(r *Record) bool {
	return r.Do != DoAdd && r.Do != DoForce && r.Owner.Kind() == model.OwnerOperator
}

// waiters returns the commands for a server that outlast its absence.
func (sc *Service) waiters(server netip.AddrPort) (all []*Record) {
	for _, r := range sc.recordsOf(server) {
		if isActive(r) && canWait(r) {
			all = append(all, r)
		}
	}
	return all
}

// BeginAbsence makes the operators' commands wait for a server that its source has dropped.
func (sc *Service) BeginAbsence(server netip.AddrPort, a model.Absence) {
	for _, r := range sc.waiters(server) {
		sc.setAbsence(*r, a)
	}
}

// EndAbsence notes that a server has appeared, and returns the admin states that have waited for it. Addresses are
// reused, so the commands that have waited for a server with another name are discarded.
func (sc *Service) EndAbsence(server netip.AddrPort, name string) (waited model.AdminStateSet, discarded []*Record) {
	absence := sc.absenceOf(server)
	if absence.Since.IsZero() {
		return nil, nil
	}
	for _, r := range sc.waiters(server) {
		if absence.Name == name {
			sc.setAbsence(*r, model.Absence{})
			continue
		}
		discarded = append(discarded, r)
		sc.set(KeyOf(r), nil)
		sc.publish(KeyOf(r), automatic, endBy(Author{Why: "another server has the address now"}))
	}
	return sc.AdminStates(server, nil).Drained(absence.Out), discarded
}

func (sc *Service) setAbsence(r Record, a model.Absence) {
	r.Absence = a
	sc.set(KeyOf(&r), &r)
}

// absenceOf returns the zero Absence unless commands wait for a server.
func (sc *Service) absenceOf(server netip.AddrPort) model.Absence {
	for _, r := range sc.waiters(server) {
		if isAbsent(r) {
			return r.Absence
		}
	}
	return model.Absence{}
}

// absenceFor returns the absence of the server of a new command if that can wait for it, or else the zero Absence.
func (sc *Service) absenceFor(r *Record) model.Absence {
	if !canWait(r) {
		return model.Absence{}
	}
	return sc.absenceOf(r.Server)
}

// SettableWhileAbsent returns what an operator can change of a server, if commands wait for it. A weight is relative to
// the declared one, which only a waiting weight remembers.
func (sc *Service) SettableWhileAbsent(server netip.AddrPort) []Setting {
	switch {
	case sc.absenceOf(server).Since.IsZero():
		return nil
	case sc.Get(Key{Server: server, Setting: Weight}) == nil:
		return []Setting{AdminStates}
	}
	return []Setting{AdminStates, Weight}
}

// Awaited returns one waiting command for each absent server, by address. The receiver may be nil.
func (sc *Service) Awaited() (all []*Record) {
	if sc == nil {
		return nil
	}
	var last netip.AddrPort
	for _, r := range sc.records {
		if isAbsent(r) && r.Server != last {
			last = r.Server
			all = append(all, r)
		}
	}
	return all
}

// Absent returns the admin states that wait for servers, by address and with the one in effect first.
func (sc *Service) Absent() (all []model.Absent) {
	for _, r := range sc.Awaited() {
		for _, m := range sc.ownAdminStates(r.Server).Drained(r.Absence.Out) {
			all = append(all, model.Absent{Addr: r.Server, Name: r.Absence.Name, Since: r.Absence.Since, AdminState: m})
		}
	}
	return all
}
