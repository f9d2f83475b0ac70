package vrrp

import (
	"slices"

	"luavs/engine/journal"
)

// Withdraw prepares a [Set.Declare] of the next specs. It gives up the masterships that none of them continues, and
// returns their specs. Those get the event backup now, while the policies that have their handlers are still active.
func (s *Set) Withdraw(next []Spec) (withdrawn []Spec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isSealed {
		return nil
	}
	for name, d := range s.declared {
		isContinued := slices.ContainsFunc(next, d.Spec.isContinuedBy)
		// A spec that was renamed has had no event under its new name.
		isMaster := d.lastState.Kind == journal.Master || s.reported[name].State == Master
		if isContinued || !isMaster {
			continue
		}
		delete(s.declared, name)
		s.peers.forget(name)
		s.updateWorker()
		d.notifyPolicy(event{Kind: journal.Backup, Reason: "it is no longer declared"})
		withdrawn = append(withdrawn, d.Spec)
	}
	return withdrawn
}

// isContinuedBy reports whether the events of next say what becomes of the spec's addresses. A backup event of the old
// spec would run beside them, and its handler could undo the work of a master event.
func (s Spec) isContinuedBy(next Spec) bool {
	return s.isSameRouter(next) || s.hasSameTitle(next) || slices.ContainsFunc(next.Addresses, s.competesFor)
}
