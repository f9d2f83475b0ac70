package vrrp

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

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
