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
		isContinued := slices.ContainsFunc(next, d.Spec.isSameRouter) || slices.ContainsFunc(next, d.Spec.hasSameTitle)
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
