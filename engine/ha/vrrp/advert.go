package vrrp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/internal/textfmt"
)

// A spec encodes its own advertisements, and decodes those of others. It ignores an invalid one, and accepts one whose
// sender is only configured differently, but describes the difference.

// An advert is what the election needs to know of a valid advertisement.
type advert struct {
	from     netip.Addr
	priority uint8
	every    time.Duration

	// hasFailed is true for a resignation with the [failedMark].
	hasFailed bool

	// standing is what the sender could serve, if hasStanding is true. It comes in a packet of its own.
	standing    Standing
	hasStanding bool

	// hasFault is true if the [faultMark] has come in place of the standing.
	hasFault bool

	// isImpaired is true if the standing has the [impairedMark].
	isImpaired bool
}

var (
	// errOtherID is never reported, because several groups of directors may share a network.
	errOtherID = errors.New("it has a different id")

	errTooShort = errors.New("it is too short")
)

// encode returns an advertisement with a priority.
func (s Spec) encode(from, to netip.Addr, priority uint8) packet {
	return s.encodeWith(from, to, priority, "")
}

// encodeFarewell returns the last advertisement of a director that stops cleanly.
func (s Spec) encodeFarewell(from, to netip.Addr) packet {
	return s.encodeWith(from, to, noPriority, farewellMark)
}

// encodeBarred returns the sign of life of a director that must not take the VIPs.
func (s Spec) encodeBarred(from, to netip.Addr) packet {
	return s.encodePrivate(from, to, barredMark)
}

// encodePrivate returns a packet that only LuaVS reads; see [noID].
func (s Spec) encodePrivate(from, to netip.Addr, markAndData string) packet {
	trailer := append([]byte(markAndData), s.ID)
	s.ID = noID
	return s.encodeWith(from, to, noPriority, string(trailer))
}

func (s Spec) encodeWith(from, to netip.Addr, priority uint8, trailer string) packet {
	addrs := s.Advertised()
	body := make([]byte, headerSize)
	body[versionAndTypeAt] = s.Version<<typeBits | advertType
	body[idAt] = s.ID
	body[priorityAt] = priority
	body[addressCountAt] = byte(len(addrs))
	for _, addr := range addrs {
		body = append(body, addr.AsSlice()...)
	}
	if s.Version == version2 {
		body[authTypeAt] = s.authType()
		body[secondsAt] = byte(s.Every / time.Second)
		body = append(body, s.paddedPassword()...)
	} else {
		binary.BigEndian.PutUint16(body[centisecondsAt:], uint16(s.Every/centisecond))
	}
	body = append(body, trailer...)

	p := packet{from: from, to: to, hops: hopLimit, body: body}
	binary.BigEndian.PutUint16(body[checksumAt:], p.checksum(s.Checksum))
	return p
}

func (s Spec) authType() byte {
	if s.Password == "" {
		return authNone
	}
	return authPassword
}

// paddedPassword returns the password, cut or filled with zeros to the size of its field.
func (s Spec) paddedPassword() []byte {
	padded := make([]byte, passwordSize)
	copy(padded, s.Password)
	return padded
}

// decode returns the advert in a packet, or the reason to ignore the packet.
func (s Spec) decode(p packet) (advert, error) {
	if err := s.checkHeader(p); err != nil {
		return advert{}, err
	}
	if err := s.checkContent(p); err != nil {
		return advert{}, err
	}
	a := advert{from: p.from, priority: p.body[priorityAt], every: p.interval(), hasFailed: p.hasMark(failedMark)}
	a.hasFault = p.hasFault()
	a.standing, a.hasStanding = p.standing()
	a.isImpaired = a.hasStanding && p.isImpaired()
	return a, nil
}

// checkHeader returns an error unless a packet is an undamaged advertisement for this ID from an allowed sender.
// It accepts both kinds of checksum.
func (s Spec) checkHeader(p packet) error {
	if len(p.body) < headerSize {
		return errTooShort
	}
	if p.id() != s.ID {
		return errOtherID
	}
	if !s.allowsPeer(p.from) {
		return errors.New("its sender is not in peers")
	}

	// A listed peer may be behind a router even within one subnet, as in a private VLAN.
	mayBeRouted := s.isUnicast() && !p.to.IsMulticast()
	if p.hops != hopLimit && !mayBeRouted {
		return fmt.Errorf("its hop limit is %d, not %d", p.hops, hopLimit)
	}
	if p.version() != s.Version || p.messageType() != advertType {
		return fmt.Errorf("it is version %d type %d, not version %d type 1", p.version(), p.messageType(), s.Version)
	}
	if !p.hasChecksum(ChecksumKeepalived) && !p.hasChecksum(ChecksumRFC9568) {
		return errors.New("its checksum is wrong")
	}
	return nil
}

// checkContent validates the password, the interval and the addresses of a packet with a valid header.
func (s Spec) checkContent(p packet) error {
	if len(p.body) < p.addressesEnd() {
		return errTooShort
	}
	if s.Version == version2 && !s.matchesPassword(p) {
		return errors.New("it has a different password")
	}
	if p.interval() == 0 {
		return errors.New("its interval is 0")
	}
	if s.matchesAddresses(p.addresses()) {
		return nil
	}

	isForOtherGroup := p.to.IsMulticast() && p.to != s.multicast()
	if isForOtherGroup {
		return errOtherID
	}
	return errors.New("it is for other addresses; do other directors use this id?")
}

func (s Spec) matchesPassword(p packet) bool {
	if p.body[authTypeAt] != s.authType() {
		return false
	}
	return s.Password == "" || bytes.HasPrefix(p.body[p.addressesEnd():], s.paddedPassword())
}

// matchesAddresses reports whether the addresses of an advertisement are those of the spec. One in common is enough,
// because directors get a changed policy one after the other.
func (s Spec) matchesAddresses(listed []netip.Addr) bool {
	if len(listed) == 0 {
		return len(s.Advertised()) == 0
	}
	return slices.ContainsFunc(listed, s.has)
}

// difference describes a setting in which the sender of a valid advert differs from this director, or returns "".
// LuaVS accepts such adverts, but other programs drop ours because of the difference.
func (s Spec) difference(p packet, a advert) string {
	const peersRemedy = "set peers on both or on neither"
	switch {
	case a.every != s.Every:
		return fmt.Sprintf("%v advertises every %v, and this director every %v; set the same interval on both",
			a.from, a.every, s.Every)
	case s.isUnicast() && p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by multicast, and this director by unicast; %s", a.from, peersRemedy)
	case !s.isUnicast() && !p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by unicast, and this director by multicast; %s", a.from, peersRemedy)
	case !s.isUnicast() && p.to != s.multicast():
		return fmt.Sprintf("%v advertises to %v, and this director to %v; set the same multicast group on both",
			a.from, p.to, s.multicast())
	case !p.hasChecksum(s.Checksum):
		return fmt.Sprintf("%v does not use the checksum %q, as this director does; set the same checksum on both",
			a.from, s.Checksum)
	}
	return s.addressDifference(p)
}

// addressDifference names the addresses that only one of two directors would hold as master, or returns "".
func (s Spec) addressDifference(p packet) string {
	const (
		maxShown = 5
		remedy   = "declare the same addresses on both, or a failover loses some"
	)
	ours := s.Advertised()
	theirs := p.addresses()
	if slices.Equal(ours, theirs) {
		return ""
	}

	onlyOurs := slices.DeleteFunc(ours, func(ip netip.Addr) bool { return slices.Contains(theirs, ip) })
	onlyTheirs := slices.DeleteFunc(theirs, s.has)
	if len(onlyTheirs) > 0 {
		list := textfmt.ShortList(onlyTheirs, maxShown, ", ")
		return fmt.Sprintf("%v advertises %s, which this director lacks; %s", p.from, list, remedy)
	}
	if len(onlyOurs) > 0 {
		list := textfmt.ShortList(onlyOurs, maxShown, ", ")
		return fmt.Sprintf("%v does not advertise %s, which this director has; %s", p.from, list, remedy)
	}
	return ""
}
