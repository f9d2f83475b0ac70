package control

import (
	"fmt"

	"luavs/ipvs"
)

// isForeign reports whether another program has created the kernel's entry for a declared service, and the policy
// refuses to adopt such entries. The entry may also appear after the service was declared, while its first checks run.
func (l *loop) isForeign(s *service, actual *ipvs.Entry) bool {
	refusesEntry := s.decl.RefuseExisting && !s.owned && !s.removing
	if actual == nil || !refusesEntry {
		return false
	}
	// If we manage the service without owning it, we have not created the entry. At the first reading, however, the
	// saved state may show that an earlier run of the daemon has.
	return s.isManaged() || !l.shared.owns(s.key())
}

// takeOwnership records that this daemon owns a service, and so may change and delete it.
func (l *loop) takeOwnership(s *service) {
	if !s.owned {
		s.owned = true
		l.shared.own(s.key())
	}
}

// ignoreForeign stops managing a service that belongs to another program, and logs that once.
func (l *loop) ignoreForeign(s *service) {
	key := s.key()
	why := fmt.Sprintf(`not applied: %v already exists in the kernel and is declared with existing = "refuse"; `+
		`delete it with ipvsadm, or set existing = "adopt"`, key)
	isNew := s.reject(why)
	if isNew {
		l.log.Error("service already exists and is not ours; leaving it unchanged", "service", s.decl.Name, "err", why)
	}

	s.enter(phaseForeign)
	s.members = nil
	s.waits.stop(&l.queue)
	// The service was saved as ours if we were about to create it. A restart must not adopt it for that reason.
	l.saved.forget(key)
	l.changes.add(s, rotationChanged)
}
