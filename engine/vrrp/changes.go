package vrrp

import "luavs/engine/journal"

// A Change is an event of a vrrp or an announce on this director.
type Change struct {
	Of     string // such as "vrrp web"
	Policy string
	Kind   journal.Kind // master, backup, fit or unfit
	Reason string

	// IsReturn is true if the director stays master, and has only learnt that a former master is a backup now.
	IsReturn bool
}

// Watch has a function called with the changes of all specs, until stop is called. The function must not block, nor
// call the set.
func (s *Set) Watch(f func(Change)) (stop func()) {
	s.locked(func() { s.watchers[&f] = true })
	return func() {
		s.locked(func() { delete(s.watchers, &f) })
	}
}
