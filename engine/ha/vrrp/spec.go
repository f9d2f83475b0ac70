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

// A spec is what a policy declares of one vrrp or announce. [Spec.Conflict] says what two active specs must not share.

// A Spec declares addresses that move together.
type Spec struct {
	Name   string
	Policy string

	// Addresses are the VIPs. At most 255 of them may be advertised.
	Addresses []Address

	// Routes and Rules are in the kernel while the addresses are.
	Routes []Route
	Rules  []Rule

	// Lifetime is how long the kernel keeps the addresses after the process has exited. Zero means for ever.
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

	// Handles reports whether the policy has a handler for an event of this spec, and IsHandling whether any of them is
	// running or waiting. They must not block; they may be nil.
	Handles    func(event string) bool
	IsHandling func() bool

	// CalledAt returns when such a handler has last begun, and HandledAt when one has last returned, or the zero time.
	// They must not block, and may be nil.
	CalledAt  func() time.Time
	HandledAt func() time.Time

	// RepeatMaster is called instead of Notify if a director that has stayed master has to make up for what a handler may
	// have stopped. It must not block; it may be nil.
	RepeatMaster func()

	// RunPostponed is called regularly while the director is an eligible master, so that the policy can start the
	// handlers that it has postponed at RepeatMaster. It must not block; it may be nil.
	RunPostponed func()

	// Interrupted reports whether this version of the policy has ended before it had handled all that Notify
	// passed to it. Then the next version is told the state again. It must not block; it may be nil.
	Interrupted func() bool

	// ID is the virtual router ID. Zero means no VRRP: the director has the addresses while it is eligible.
	ID uint8

	// Interface carries the adverts.
	Interface string

	// Peers get the adverts by unicast, and may include this director. Without peers, multicast is used.
	Peers []netip.Addr

	// Every is the interval between adverts.
	Every time.Duration

	// Version is 2 or 3.
	Version uint8

	// Password has up to 8 bytes, and exists only in version 2.
	Password string

	// Priority is 1 to 255 in an election with other programs, and zero if all directors run LuaVS.
	Priority uint8

	Prefer Preference

	// Sync is the interface of the IPVS sync daemons, or empty for none.
	Sync string

	// SyncID is the ID of the sync daemons if HasSyncID is set, since zero is a valid ID. Otherwise they use ID.
	SyncID    uint8
	HasSyncID bool

	// Group makes all specs with the same value fail over together, unless it is empty.
	Group string

	// Multicast is the destination of adverts without peers. The zero address means the standard group.
	Multicast netip.Addr

	Checksum Checksum

	// VirtualMAC gives the addresses on Interface a MAC that moves with them.
	VirtualMAC bool

	GARP GARP

	// IgnoresLink keeps the director fit while Interface is down, although it has addresses.
	IgnoresLink bool
}

// MaxGARPCount is how many gratuitous ARP packets a vrrp may send for an address at a time.
const MaxGARPCount = 20

// GARP asks for more gratuitous ARP, or neighbour advertisements, than a master sends anyway.
// The zero GARP asks for none.
type GARP struct {
	// Count is the number of packets for each address in an announcement. Zero means one.
	Count int

	// Delay is the time from a takeover to an additional announcement.
	Delay time.Duration

	// Refresh is the longest time between two announcements. Zero means no limit.
	Refresh time.Duration
}

// A Checksum says what the checksum covers in an advert of version 3 for IPv4.
type Checksum uint8

// The checksums.
const (
	// ChecksumKeepalived covers the advert and a pseudo-header.
	ChecksumKeepalived Checksum = iota

	// ChecksumRFC9568 covers only the advert.
	ChecksumRFC9568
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

	// After is how long the director must have been eligible before it preempts.
	After time.Duration
}

// An Address is a virtual address on an interface.
type Address struct {
	Prefix    netip.Prefix `json:"address"`
	Interface string       `json:"interface"`

	// Label is a name such as "eth0:web". Only IPv4 addresses can have one.
	Label string `json:"label,omitempty"`

	// Excluded keeps the address out of adverts.
	Excluded bool `json:"excluded,omitempty"`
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

// usesVRRP is false for an announce, which holds no election.
func (s Spec) usesVRRP() bool { return s.ID != 0 }

// hasOnlyLuaVS reports whether all directors run LuaVS, so that they can use its additions to the protocol.
func (s Spec) hasOnlyLuaVS() bool { return s.Priority == 0 }

func (s Spec) isUnicast() bool { return len(s.Peers) > 0 }

// allowsPeer reports whether a director may take part in the election. With multicast, any may.
func (s Spec) allowsPeer(addr netip.Addr) bool {
	return !s.isUnicast() || slices.Contains(s.Peers, addr)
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

// is6 reports whether adverts are sent over IPv6.
func (s Spec) is6() bool {
	if s.isUnicast() {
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

// A Route is a route that only the master has. All but To may be zero.
type Route struct {
	To        netip.Prefix
	Via       netip.Addr
	Source    netip.Addr
	Interface string
	Table     uint32 // zero: main
	Metric    uint32
	Blackhole bool
	OnLink    bool // Via is on Interface, although no subnet there contains it
}

// String returns a text such as "route 10.2.0.0/24".
func (r Route) String() string { return fmt.Sprintf("route %v", r.To) }

// A Rule is a routing rule that only the master has. From and To are of one family; the prefix of length 0
// matches every address.
type Rule struct {
	From, To  netip.Prefix
	Interface string // on which packets arrive; empty: any
	Mark      uint32 // zero: any
	Table     uint32
	Priority  uint32
}

// String returns a text such as "rule from 10.0.0.1/32 to 0.0.0.0/0".
func (r Rule) String() string { return fmt.Sprintf("rule from %v to %v", r.From, r.To) }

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
