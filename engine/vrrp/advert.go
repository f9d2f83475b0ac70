package vrrp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	protocol     = 112
	hopLimit     = 255 // which shows that a packet has passed no router
	headerSize   = 8
	passwordSize = 8
	centisecond  = 10 * time.Millisecond
)

// A packet is an advert as it travels.
type packet struct {
	from, to netip.Addr
	hops     int
	body     []byte
}

// An advert is what counts of a valid packet.
type advert struct {
	from     netip.Addr
	priority uint8
	every    time.Duration
}

// errOtherID is no fault: several groups of directors may share a network.
var errOtherID = errors.New("it has another id")

// group returns the multicast address for a sender.
func group(from netip.Addr) netip.Addr {
	if from.Is6() {
		return netip.AddrFrom16([16]byte{0xff, 2, 15: 18})
	}
	return netip.AddrFrom4([4]byte{224, 0, 0, 18})
}

func (s Spec) encode(from, to netip.Addr, priority uint8) packet {
	addrs := s.Advertised()
	b := []byte{s.Version<<4 | 1, s.ID, priority, byte(len(addrs)), 0, 0, 0, 0}
	for _, a := range addrs {
		b = append(b, a.AsSlice()...)
	}
	if s.Version == 2 {
		b[4], b[5] = s.authType(), byte(s.Every/time.Second)
		b = append(b, s.paddedPassword()...)
	} else {
		binary.BigEndian.PutUint16(b[4:], uint16(s.Every/centisecond))
	}
	p := packet{from, to, hopLimit, b}
	binary.BigEndian.PutUint16(b[6:], p.checksum())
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
	a := advert{p.from, b[2], time.Duration(binary.BigEndian.Uint16(b[4:])&0xfff) * centisecond}
	if s.Version == 2 {
		a.every = time.Duration(b[5]) * time.Second
		if b[4] != s.authType() || s.Password != "" && !bytes.Equal(b[end:], s.paddedPassword()) {
			return a, errors.New("it has another password")
		}
	}
	if a.every == 0 {
		return a, errors.New("its interval is 0")
	}
	// One address in common is enough, because directors get a changed policy one after the other.
	for raw := range slices.Chunk(b[headerSize:end], size) {
		if ip, _ := netip.AddrFromSlice(raw); s.has(ip) {
			return a, nil
		}
	}
	return a, errors.New("it is for other addresses; do other directors use this id?")
}

func (s Spec) checkHeader(p packet) error {
	switch b := p.body; {
	case len(b) < headerSize:
		return errors.New("it is too short")
	case b[1] != s.ID:
		return errOtherID
	case len(s.Peers) > 0 && !slices.Contains(s.Peers, p.from):
		return errors.New("its sender is not in peers")
	case p.hops != hopLimit:
		return fmt.Errorf("its hop limit is %d, not %d", p.hops, hopLimit)
	case b[0] != s.Version<<4|1:
		return fmt.Errorf("it is version %d type %d, not version %d type 1", b[0]>>4, b[0]&15, s.Version)
	case p.checksum() != 0:
		return errors.New("its checksum is wrong")
	}
	return nil
}

// checksum is zero for a packet that has the right one. Version 3 covers the pseudo-header for IPv4 too,
// as keepalived does.
func (p packet) checksum() uint16 {
	sum, parts := 0, [][]byte{p.body}
	if p.body[0]>>4 == 3 {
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
