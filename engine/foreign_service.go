package engine

import (
	"fmt"

	"luavs/ipvs"
)

// isForeign reports whether the kernel's entry for a declared service is foreign: another program
// created it, and the policy refuses to adopt it. That may have happened after the service was
// declared, while its first checks run.
func (l *loop) isForeign(s *service, actual *ipvs.Entry) bool {
	if !s.decl.RefuseExisting || actual == nil || s.removing || s.owned {
		return false
	}
	return s.isRead() || !l.registry.owns(s.key())
}

// takeOwnership records that we own a service.
func (l *loop) takeOwnership(s *service) {
	if !s.owned {
		s.owned = true
		l.registry.own(s.key())
	}
}

// ignoreForeign leaves a foreign service alone, and logs that once.
func (l *loop) ignoreForeign(s *service) {
	key := s.key()
	why := fmt.Sprintf(`not applied: %v already exists in the kernel and is declared with existing = "refuse"; delete it with ipvsadm, or set existing = "adopt"`, key)
	if s.reject(why) {
		l.log.Error("service already exists and is not ours; leaving it unchanged", "service", s.decl.Name, "err", why)
	}
	s.enter(phaseForeign)
	s.members = nil
	s.waits.stop(&l.queue)
	l.saved.forget(key) // saved when we were about to create it
	l.changes.add(s, rotationChanged)
}
