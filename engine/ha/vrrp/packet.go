package vrrp

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"time"

	"luavs/internal/checksum"
)

const (
	// protocol is the IP protocol number of VRRP.
	protocol = 112

	// hopLimit is the highest possible one, so a packet that arrives with it has passed no router.
	hopLimit = 255

	centisecond = 10 * time.Millisecond
)

// These are the offsets of the header's fields; see section 5.1 of RFC 3768 and of RFC 9568. The header is followed by
// the addresses, and in version 2 by the password.
const (
	versionAndTypeAt = 0
	idAt             = 1
	priorityAt       = 2
	addressCountAt   = 3
	authTypeAt       = 4 // version 2
	secondsAt        = 5 // version 2
	centisecondsAt   = 4 // version 3
	checksumAt       = 6
)

// These are the sizes of the parts of a message.
const (
	headerSize       = 8
	passwordSize     = 8
	typeBits         = 4
	typeMask         = 0x0f
	centisecondsMask = 0x0fff
)

// These are values of the header's fields.
const (
	version2     = 2
	version3     = 3
	advertType   = 1
	authNone     = 0
	authPassword = 1
)

// Advertisements carry more than the election. These priorities have a meaning of their own, as do the marks below:
//
//   - A master that cannot serve clients advertises priority 1.
//   - A backup greets with priority 0, so that the master knows of it and several backups can take turns.
//   - A former master announces priority 1, so that the remaining master runs its handlers last.

// farewellMark is appended to the last advertisement of a director that stops cleanly, which has priority 0. VRRP has
// no such message. Only directors that greet send it.
const farewellMark = "bye!"

// failedMark is appended to the resignation that a worker sends for a dead or frozen proxy, which cannot report its own
// failure. keepalived rejects a packet with a mark, so a plain resignation follows.
const failedMark = "dead"

// noID is in the header of a private packet, which other VRRP routers therefore ignore. They would reject an
// advertisement that is longer than its addresses, and so miss the master. After the addresses, a private packet has one
// of the marks below, any data, and the real ID.
const noID = 0

const (
	// barredMark comes from a director that is running, but must not take the VIPs, so nobody may count on it as a successor.
	barredMark = "out"

	// standingMark precedes a [Standing], which directors that greet send before their advertisements.
	standingMark = "able"

	// impairedMark replaces the standingMark while a tracked check with a weight is down. A greeting has no priority that
	// could show this.
	impairedMark = "weak"

	// faultMark replaces the empty standing of a master that cannot serve. Its priority is the same as after a yield, but
	// only a fault lets a backup that has yielded take over.
	faultMark = "sick"
)

var (
	standardGroup4 = netip.MustParseAddr("224.0.0.18")
	standardGroup6 = netip.MustParseAddr("ff02::12")
)

// standardGroup returns the multicast group that is assigned to VRRP.
func standardGroup(is6 bool) netip.Addr {
	if is6 {
		return standardGroup6
	}
	return standardGroup4
}

// A packet is a VRRP message with the relevant fields of its IP header. Except for id, its methods require a body that
// is long enough, which [Spec.decode] verifies.
type packet struct {
	from, to netip.Addr
	hops     int
	body     []byte
}

// id returns the virtual router ID, or 0 if the packet is too short to have one.
func (p packet) id() uint8 {
	if len(p.body) <= idAt {
		return noID
	}
	if p.isBarred() || p.isStanding() {
		return p.body[len(p.body)-1]
	}
	return p.body[idAt]
}

// private returns the mark and the data of a packet with [noID], and nothing for any other.
func (p packet) private() []byte {
	if len(p.body) < headerSize || p.body[idAt] != noID {
		return nil
	}
	withID := p.trailer()
	return withID[:max(0, len(withID)-1)]
}

func (p packet) isBarred() bool { return string(p.private()) == barredMark }

// isStanding reports whether the packet has the mark of a standing, which need not be valid.
func (p packet) isStanding() bool {
	return p.isImpaired() || p.hasFault() || bytes.HasPrefix(p.private(), []byte(standingMark))
}

func (p packet) version() uint8 { return p.body[versionAndTypeAt] >> typeBits }

func (p packet) messageType() uint8 { return p.body[versionAndTypeAt] & typeMask }

// interval returns the time between the sender's advertisements.
func (p packet) interval() time.Duration {
	if p.version() == version2 {
		return time.Duration(p.body[secondsAt]) * time.Second
	}
	centiseconds := binary.BigEndian.Uint16(p.body[centisecondsAt:]) & centisecondsMask
	return time.Duration(centiseconds) * centisecond
}

// addressSize returns the size of each listed address in bytes. They are of the sender's family.
func (p packet) addressSize() int { return p.from.BitLen() / 8 }

// addressesEnd returns the offset after the last address that the header announces.
func (p packet) addressesEnd() int {
	return headerSize + int(p.body[addressCountAt])*p.addressSize()
}

// addresses returns the VIPs that the packet lists.
func (p packet) addresses() []netip.Addr {
	size := p.addressSize()
	all := make([]netip.Addr, p.body[addressCountAt])
	for i := range all {
		start := headerSize + i*size
		all[i], _ = netip.AddrFromSlice(p.body[start : start+size])
	}
	return all
}

func (p packet) isFarewell() bool { return p.hasMark(farewellMark) }

func (p packet) hasMark(mark string) bool { return string(p.trailer()) == mark }

func (p packet) isImpaired() bool { return bytes.HasPrefix(p.private(), []byte(impairedMark)) }

func (p packet) hasFault() bool { return string(p.private()) == faultMark }

func markOfStanding(isImpaired bool) string {
	if isImpaired {
		return impairedMark
	}
	return standingMark
}

// standing returns the standing in a packet, if it has a valid one.
func (p packet) standing() (s Standing, isValid bool) {
	if p.hasFault() {
		return "", true
	}
	data, hasMark := bytes.CutPrefix(p.private(), []byte(markOfStanding(p.isImpaired())))
	if !hasMark {
		return "", false
	}
	return parseStanding(data)
}

// trailer returns what the packet has after its addresses and its password.
func (p packet) trailer() []byte {
	end := p.addressesEnd()
	if p.version() == version2 {
		end += passwordSize
	}
	return p.body[min(end, len(p.body)):]
}

func (p packet) hasChecksum(kind Checksum) bool { return p.checksum(kind) == 0 }

// checksum returns the Internet checksum (RFC 1071). It is zero for a packet that already contains the right one.
func (p packet) checksum(kind Checksum) uint16 {
	if !p.hasPseudoHeader(kind) {
		return checksum.Of(p.body)
	}
	protocolAndLength := binary.BigEndian.AppendUint16([]byte{0, protocol}, uint16(len(p.body)))
	return checksum.Of(p.from.AsSlice(), p.to.AsSlice(), protocolAndLength, p.body)
}

// hasPseudoHeader reports whether the checksum also covers fields of the IP header.
func (p packet) hasPseudoHeader(kind Checksum) bool {
	if p.version() != version3 {
		return false
	}
	return p.from.Is6() || kind == ChecksumKeepalived
}
