package vrrp

import (
	"slices"

	"luavs/engine/model/history"
)

// Withdraw prepares a [Set.Declare] of the next specs. It gives up the masterships that none of them continues, and
// returns their specs. Those get the event backup now, while the policies that have their handlers are still active.
func (s *Set) Withdraw(next []Spec) (withdrawn []Spec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isSealed {
		return nil
	}
	added := slices.DeleteFunc(slices.Clone(next), func(spec Spec) bool { return predecessorOf(spec, s.declared, next) != nil })
	claims := claimsOf(next...)
	for name, d := range s.declared {
		isContinued := d.Spec.isContinuedBy(next, claims) || slices.ContainsFunc(added, d.Spec.hasSameRole)
		// A director can hold the VIPs before its first event.
		isMaster := d.lastState.Kind == history.Master || s.reported[name].State == Master
		if isContinued || !isMaster {
			continue
		}
		delete(s.declared, name)
		s.peers.forget(name)
		s.updateWorker()
		d.notifyPolicies(event{Kind: history.Backup, Reason: "it is no longer declared"})
		withdrawn = append(withdrawn, d.Spec)
	}
	s.withdrawn = withdrawn
	return withdrawn
}

// hasSameRole reports whether two specs have no address to tell them apart, and elect a master for the same policy.
func (s Spec) hasSameRole(other Spec) bool {
	return len(s.Addresses) == 0 && len(other.Addresses) == 0 && s.Policy == other.Policy
}

// isContinuedBy reports whether the events of next say what becomes of the spec's addresses. A backup event of the old
// spec would run beside them, and its handler could undo the work of a master event.
func (s Spec) isContinuedBy(next []Spec, claims addressClaims) bool {
	return claims.competeWith(s) || slices.ContainsFunc(next, s.isSameRouter) || slices.ContainsFunc(next, s.hasSameTitle)
}
