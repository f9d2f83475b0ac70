package vrrp

import (
	"fmt"
	"reflect"
	"slices"
)

// Conflict returns an error if the spec cannot be active together with others.
func (s Spec) Conflict(others []Spec) error {
	for _, other := range others {
		if overlap := s.overlap(other); overlap != "" {
			return fmt.Errorf("%v: %v of %s has %s", s, other, other.Policy, overlap)
		}
	}
	return nil
}

// overlap describes what two specs both have although only one may, or returns "".
func (s Spec) overlap(other Spec) string {
	switch {
	case slices.ContainsFunc(other.Addresses, s.competesFor):
		return "one of its addresses"
	case s.Name == other.Name:
		return "the same name"
	case s.isSameRouter(other):
		return "the same interface and id"
	case s.Sync != "" && other.Sync != "":
		return "sync too, which copies the connections of all addresses; write it once"
	}
	return ""
}

// competesFor reports whether the spec has an address too. A link-local one can exist once on each interface.
func (s Spec) competesFor(other Address) bool {
	ip := other.Prefix.Addr()
	return slices.ContainsFunc(s.Addresses, func(own Address) bool {
		isSameScope := !ip.IsLinkLocalUnicast() || own.Interface == other.Interface
		return own.Prefix.Addr() == ip && isSameScope
	})
}

// isSameRouter reports whether other directors see two specs as the same virtual router.
func (s Spec) isSameRouter(other Spec) bool {
	isSameNetwork := s.Interface == other.Interface && s.is6() == other.is6()
	return s.usesVRRP() && s.ID == other.ID && isSameNetwork
}

// hasSameTitle reports whether two specs have the same name, and are both a vrrp or both an announce.
func (s Spec) hasSameTitle(other Spec) bool {
	return s.Name == other.Name && s.usesVRRP() == other.usesVRRP()
}

// hasSameData reports whether two specs differ in nothing but their functions, which the worker does not get.
func (s Spec) hasSameData(other Spec) bool {
	return reflect.DeepEqual(s.withoutFunctions(), other.withoutFunctions())
}

func (s Spec) withoutFunctions() Spec {
	s.Fit = nil
	s.Track = nil
	s.Notify = nil
	s.Handles = nil
	s.IsHandling = nil
	s.CalledAt = nil
	s.HandledAt = nil
	s.RepeatMaster = nil
	s.RunPostponed = nil
	s.Interrupted = nil
	return s
}
