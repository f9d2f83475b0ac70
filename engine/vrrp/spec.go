package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"time"
)

// A Spec declares addresses that move together.
type Spec struct {
	Name      string
	Policy    string
	Addresses []Address // of which at most 255 are advertised

	// Routes and Rules are in the kernel while the addresses are.
	Routes []Route
	Rules  []Rule

	// Lifetime is how long the kernel keeps the addresses after the end of the process; zero: for ever.
	Lifetime time.Duration

	// Fit says whether the policy wants the addresses here, and if not, why. After an error, the last
	// answer counts. It may block, and it may be nil.
	Fit func(context.Context) (fit bool, why string, err error)

	// Track returns the last results of the checks that the spec tracks, always in the same order. It must
	// not block; it may be nil.
	Track func() []Tracked

	// StrictTrack keeps the addresses off the director while a tracked check without a weight is down, even
	// if no other director takes them. A director that starts without them waits for the first result of such a check.
	StrictTrack bool

	// Notify is called with [Master], [Backup], [Unfit] or [Fit]. It must not block; it may be nil.
	Notify func(event, reason string)

	// Interrupted reports whether this version of the policy has ended before it had handled all that Notify
	// passed to it. Then the next version is told the state again. It must not block; it may be nil.
	Interrupted func() bool

	ID        uint8 // zero: no VRRP; the director has the addresses while it is fit
	Interface string
	Peers     []netip.Addr // may include this director; none: multicast
	Every     time.Duration
	Version   uint8  // 2 or 3
	Password  string // up to 8 bytes; only for version 2
	Priority  uint8  // 1 to 255 beside other programs; zero if all directors run LuaVS
	Prefer    Preference
	Sync      string // the interface of the sync daemons; empty: none

	// SyncID is the ID of the sync daemons if HasSyncID is set, since zero is a valid ID. Otherwise they use ID.
	SyncID    uint8
	HasSyncID bool

	Group      string     // specs with the same one move together; empty: none
	Multicast  netip.Addr // zero: the group of the RFC
	Checksum   Checksum
	VirtualMAC bool // for the addresses on Interface
	GARP       GARP

	// IgnoresLink keeps the director fit while Interface is down, although it has addresses.
	IgnoresLink bool
}

// GARP asks for more gratuitous ARP, or neighbour advertisements, than a master sends anyway. The zero GARP asks for none.
type GARP struct {
	Count   int           // packets for each address at a time; zero: one
	Delay   time.Duration // one more repetition so long after a takeover
	Refresh time.Duration // the longest time between two announcements; zero: no limit
}

// A Checksum says what the checksum covers in an advert of version 3 for IPv4.
type Checksum uint8

// The checksums.
const (
	ChecksumKeepalived Checksum = iota // the pseudo-header too
	ChecksumRFC9568                    // only the advert
)

// String returns the name that policies use.
func (c Checksum) String() string {
	if c == ChecksumRFC9568 {
		return "rfc9568"
	}
	return "keepalived"
}

// A Preference names the director that takes the addresses back. The zero Preference names none.
type Preference struct {
	Director netip.Addr
	This     bool
	After    time.Duration // it has been fit for so long
}

// An Address is a virtual address on an interface.
type Address struct {
	Prefix    netip.Prefix `json:"address"`
	Interface string       `json:"interface"`
	Label     string       `json:"label,omitempty"`    // only for IPv4, such as "eth0:web"
	Excluded  bool         `json:"excluded,omitempty"` // adverts do not list it
}

// String returns a text such as "10.0.0.1/32 on eth0".
func (a Address) String() string { return fmt.Sprintf("%v on %s", a.Prefix, a.Interface) }

// String returns a text such as "vrrp web".
func (s Spec) String() string { return title(s.ID, s.Name) }

func title(id uint8, name string) string {
	if id == 0 {
		return "announce " + name
	}
	return "vrrp " + name
}

// Advertised returns the addresses that adverts list: those of the family of the peers, or else of the
// multicast group, or else of the first address.
func (s Spec) Advertised() (all []netip.Addr) {
	is6 := s.is6()
	for _, a := range s.Addresses {
		if !a.Excluded && a.Prefix.Addr().Is6() == is6 {
			all = append(all, a.Prefix.Addr())
		}
	}
	return all
}

func (s Spec) is6() bool {
	if len(s.Peers) > 0 {
		return s.Peers[0].Is6()
	}
	if s.Multicast.IsValid() {
		return s.Multicast.Is6()
	}
	first := slices.IndexFunc(s.Addresses, func(a Address) bool { return !a.Excluded })
	return first >= 0 && s.Addresses[first].Prefix.Addr().Is6()
}

// multicast returns where adverts go if there are no peers.
func (s Spec) multicast() netip.Addr { return cmp.Or(s.Multicast, standardGroup(s.is6())) }

func (s Spec) has(ip netip.Addr) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.Prefix.Addr() == ip })
}

func (s Spec) hasAddressOn(name string) bool {
	return slices.ContainsFunc(s.Addresses, func(a Address) bool { return a.Interface == name })
}

// sharesAddress reports whether two specs would fight for an address.
func (s Spec) sharesAddress(o Spec) bool {
	for _, a := range s.Addresses {
		for _, b := range o.Addresses {
			if ip := a.Prefix.Addr(); ip == b.Prefix.Addr() && (!ip.IsLinkLocalUnicast() || a.Interface == b.Interface) {
				return true
			}
		}
	}
	return false
}

// hasSameData reports whether two specs differ in nothing but their functions, which the worker does not get.
func (s Spec) hasSameData(o Spec) bool {
	for _, spec := range []*Spec{&s, &o} {
		spec.Fit, spec.Track, spec.Notify, spec.Interrupted = nil, nil, nil, nil
	}
	return reflect.DeepEqual(s, o)
}

// isSameRouter reports whether other directors take two specs for the same.
func (s Spec) isSameRouter(o Spec) bool {
	return s.ID != 0 && s.ID == o.ID && s.Interface == o.Interface && s.is6() == o.is6()
}

// Conflict returns an error if the spec cannot be active beside others.
func (s Spec) Conflict(others []Spec) error {
	for _, o := range others {
		what := ""
		switch {
		case s.sharesAddress(o):
			what = "one of its addresses"
		case s.Name == o.Name:
			what = "the same name"
		case s.isSameRouter(o):
			what = "the same interface and id"
		case s.Sync != "" && o.Sync != "":
			what = "sync too, which copies the connections of all addresses; write it once"
		default:
			continue
		}
		return fmt.Errorf("%v: %v of %s has %s", s, o, o.Policy, what)
	}
	return nil
}

// rules returns the settings of the state machine on the director with an address.
func (s Spec) rules(self netip.Addr) rules {
	r := rules{self: self, every: s.Every, priority: cmp.Or(s.Priority, usualPriority), greets: s.Priority == 0, after: s.Prefer.After}
	r.favourite = s.Prefer.Director
	r.garp = s.GARP
	r.preferred = s.Prefer.This || self.IsValid() && s.Prefer.Director == self
	if r.preferred {
		r.priority = cmp.Or(s.Priority, preferredPriority)
	}
	return r
}
