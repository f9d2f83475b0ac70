package vrrp

import (
	"fmt"
	"net/netip"
	"reflect"
	"slices"
)

// Conflict returns an error if the spec cannot be active together with others.
func (s Spec) Conflict(others []Spec) error {
	own := claimsOf(s)
	for _, other := range others {
		if overlap := s.overlap(own, other); overlap != "" {
			return fmt.Errorf("%v: %v of %s has %s", s, other, other.Policy, overlap)
		}
	}
	return nil
}

// overlap describes what two specs both have although only one may, or returns "".
func (s Spec) overlap(own addressClaims, other Spec) string {
	switch {
	case own.competeWith(other):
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

// An addressClaim is what only one spec may have. A link-local address can exist once on each interface.
type addressClaim struct {
	ip    netip.Addr
	scope string
}

func (a Address) claim() addressClaim {
	c := addressClaim{ip: a.Prefix.Addr()}
	if c.ip.IsLinkLocalUnicast() {
		c.scope = a.Interface
	}
	return c
}

type addressClaims map[addressClaim]bool

func claimsOf(specs ...Spec) addressClaims {
	claims := addressClaims{}
	for _, spec := range specs {
		for _, a := range spec.Addresses {
			claims[a.claim()] = true
		}
	}
	return claims
}

// competeWith reports whether a spec has one of the addresses too.
func (c addressClaims) competeWith(s Spec) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return c[a.claim()] })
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
