package vrrp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
)

const (
	protocol     = 112
	hopLimit     = 255 // which shows that a packet has passed no router
	headerSize   = 8
	passwordSize = 8
	centisecond  = 10 * time.Millisecond
	advertType   = 1
	intervalMask = 0xfff // of version 3
)

// A packet is an advert as it travels.
type packet struct {
	from, to netip.Addr
	hops     int
	body     []byte
}

// id returns the id of the directors that a packet is for, or 0.
func (p packet) id() uint8 {
	if len(p.body) < 2 {
		return 0
	}
	return p.body[1]
}

// addresses returns those that a packet lists. It must be long enough for them.
func (p packet) addresses() []netip.Addr {
	all, size := make([]netip.Addr, p.body[3]), p.from.BitLen()/8
	for i := range all {
		all[i], _ = netip.AddrFromSlice(p.body[headerSize+i*size:][:size])
	}
	return all
}

// isFarewell reports whether a valid packet has the [farewellMark] after its addresses and its password.
func (p packet) isFarewell() bool {
	end := headerSize + int(p.body[3])*p.from.BitLen()/8
	if p.body[0]>>4 == 2 {
		end += passwordSize
	}
	return end < len(p.body) && string(p.body[end:]) == farewellMark
}

// An advert is what counts of a valid packet.
type advert struct {
	from     netip.Addr
	priority uint8
	every    time.Duration
}

// errOtherID is no fault: several groups of directors may share a network.
var errOtherID = errors.New("it has a different id")

func standardGroup(is6 bool) netip.Addr {
	if is6 {
		return netip.AddrFrom16([16]byte{0xff, 2, 15: 18})
	}
	return netip.AddrFrom4([4]byte{224, 0, 0, 18})
}

// farewellMark follows the last advert of a director that stops cleanly, which has priority 0. VRRP has no such message.
// Only directors that greet send it, and earlier versions of LuaVS take it for a greeting.
const farewellMark = "bye!"

func (s Spec) encode(from, to netip.Addr, priority uint8) packet {
	return s.encodeWith(from, to, priority, "")
}

func (s Spec) encodeFarewell(from, to netip.Addr) packet {
	return s.encodeWith(from, to, noPriority, farewellMark)
}

func (s Spec) encodeWith(from, to netip.Addr, priority uint8, trailer string) packet {
	addrs := s.Advertised()
	b := []byte{s.Version<<4 | advertType, s.ID, priority, byte(len(addrs)), 0, 0, 0, 0}
	for _, a := range addrs {
		b = append(b, a.AsSlice()...)
	}
	if s.Version == 2 {
		b[4], b[5] = s.authType(), byte(s.Every/time.Second)
		b = append(b, s.paddedPassword()...)
	} else {
		binary.BigEndian.PutUint16(b[4:], uint16(s.Every/centisecond))
	}
	p := packet{from, to, hopLimit, append(b, trailer...)}
	binary.BigEndian.PutUint16(p.body[6:], p.checksum(s.Checksum))
	return p
}

func (s Spec) authType() byte { return byte(min(1, len(s.Password))) }

func (s Spec) paddedPassword() []byte {
	return append([]byte(s.Password), make([]byte, passwordSize)...)[:passwordSize]
}

// decode returns the advert in a packet, or why it does not count.
func (s Spec) decode(p packet) (advert, error) {
	if err := s.checkHeader(p); err != nil {
		return advert{}, err
	}
	b, size := p.body, p.from.BitLen()/8
	end := headerSize + size*int(b[3])
	if len(b) < end {
		return advert{}, errors.New("it is too short")
	}
	a := advert{p.from, b[2], time.Duration(binary.BigEndian.Uint16(b[4:])&intervalMask) * centisecond}
	if s.Version == 2 {
		a.every = time.Duration(b[5]) * time.Second
		if b[4] != s.authType() || s.Password != "" && !bytes.HasPrefix(b[end:], s.paddedPassword()) {
			return a, errors.New("it has a different password")
		}
	}
	switch {
	case a.every == 0:
		return a, errors.New("its interval is 0")
	case s.isMeant(p.addresses()):
		return a, nil
	case p.to.IsMulticast() && p.to != s.multicast():
		return a, errOtherID
	}
	return a, errors.New("it is for other addresses; do other directors use this id?")
}

// isMeant reports whether the addresses of an advert are those of the spec. One in common is enough, because
// directors get a changed policy one after the other.
func (s Spec) isMeant(listed []netip.Addr) bool {
	return slices.ContainsFunc(listed, s.has) || len(listed) == 0 && len(s.Advertised()) == 0
}

func (s Spec) checkHeader(p packet) error {
	mayBeRouted := len(s.Peers) > 0 && !p.to.IsMulticast() // even within one subnet, as in a private VLAN
	switch b := p.body; {
	case len(b) < headerSize:
		return errors.New("it is too short")
	case p.id() != s.ID:
		return errOtherID
	case len(s.Peers) > 0 && !slices.Contains(s.Peers, p.from):
		return errors.New("its sender is not in peers")
	case p.hops != hopLimit && !mayBeRouted:
		return fmt.Errorf("its hop limit is %d, not %d", p.hops, hopLimit)
	case b[0] != s.Version<<4|advertType:
		return fmt.Errorf("it is version %d type %d, not version %d type 1", b[0]>>4, b[0]&15, s.Version)
	case p.checksum(ChecksumKeepalived) != 0 && p.checksum(ChecksumRFC9568) != 0:
		return errors.New("its checksum is wrong")
	}
	return nil
}

// difference returns a setting in which the sender of a valid advert differs, or "". LuaVS accepts such
// adverts, but other programs drop ours for the same reason.
func (s Spec) difference(p packet, a advert) string {
	switch {
	case a.every != s.Every:
		return fmt.Sprintf("%v advertises every %v, and this director every %v; set the same interval on both", a.from, a.every, s.Every)
	case len(s.Peers) > 0 && p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by multicast, and this director by unicast; set peers on both or on neither", a.from)
	case len(s.Peers) == 0 && !p.to.IsMulticast():
		return fmt.Sprintf("%v advertises by unicast, and this director by multicast; set peers on both or on neither", a.from)
	case len(s.Peers) == 0 && p.to != s.multicast():
		return fmt.Sprintf("%v advertises to %v, and this director to %v; set the same multicast group on both", a.from, p.to, s.multicast())
	case p.checksum(s.Checksum) != 0:
		return fmt.Sprintf("%v does not use the checksum %q, as this director does; set the same checksum on both", a.from, s.Checksum)
	}
	return s.addressDifference(p)
}

// addressDifference names the addresses that only one of two directors would hold as master, or returns "".
func (s Spec) addressDifference(p packet) string {
	const shown, remedy = 5, "declare the same addresses on both, or a failover loses some"
	ours, theirs := s.Advertised(), p.addresses()
	if slices.Equal(ours, theirs) {
		return ""
	}
	onlyOurs := slices.DeleteFunc(ours, func(ip netip.Addr) bool { return slices.Contains(theirs, ip) })
	onlyTheirs := slices.DeleteFunc(theirs, s.has)
	switch {
	case len(onlyTheirs) > 0:
		return fmt.Sprintf("%v advertises %s, which this director lacks; %s", p.from, check.ShortList(onlyTheirs, shown, ", "), remedy)
	case len(onlyOurs) > 0:
		return fmt.Sprintf("%v does not advertise %s, which this director has; %s", p.from, check.ShortList(onlyOurs, shown, ", "), remedy)
	}
	return ""
}

// checksum is zero for a packet that has the right one.
func (p packet) checksum(kind Checksum) uint16 {
	sum, parts := 0, [][]byte{p.body}
	if p.body[0]>>4 == 3 && (p.from.Is6() || kind == ChecksumKeepalived) {
		sum, parts = protocol+len(p.body), append(parts, p.from.AsSlice(), p.to.AsSlice())
	}
	for _, part := range parts {
		for i, b := range part {
			sum += int(b) << (8 * (1 - i%2))
		}
	}
	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}
