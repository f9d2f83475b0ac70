package vrrp

import (
	"maps"
	"time"
)

// An inheritedRole is where an instance continues from that of another daemon on this host.
type inheritedRole struct {
	// HoldsUnseen is true for a master that no address in the kernel shows, such as that of a cloud's floating IP.
	HoldsUnseen bool

	Since time.Time
	Moves int
}

// Inherit makes the specs continue from the [Set.Status] of another daemon on this host, which still runs them; see
// [ErrDetach]. Call it before [Set.Run]. A later call replaces an earlier one.
func (s *Set) Inherit(all []Status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.inherited = map[string]Status{}
	for _, st := range all {
		s.inherited[st.Name] = st
	}
}

// InheritedTracks returns the states from which the tracked checks of a spec should start, or nil once the spec runs.
func (s *Set) InheritedTracks(name string) []Tracked {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inherited[name].Tracked
}

// inheritedRole returns the zero role unless the spec has yet to continue from another daemon. The caller holds the lock.
func (s *Set) inheritedRole(spec Spec) inheritedRole {
	st := s.inherited[spec.Name]
	isUnseen := len(spec.Addresses) == 0 || s.isSimulated()
	return inheritedRole{HoldsUnseen: isUnseen && st.State == Master, Since: st.Since, Moves: st.Moves}
}

// dropInherited forgets the roles that the worker has taken or does not need, because they would be outdated for a later
// instance. The caller holds the lock.
func (s *Set) dropInherited() {
	maps.DeleteFunc(s.inherited, func(name string, _ Status) bool {
		_, isReported := s.reported[name]
		return isReported || s.declared[name] == nil
	})
}
