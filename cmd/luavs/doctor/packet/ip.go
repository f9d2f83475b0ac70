package packet

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"luavs/internal/checksum"
)

const (
	ipv4Header = 20
	ipv6Header = 40
	hopLimit   = 255 // as neighbour discovery requires
)

func be16(n uint16) []byte { return binary.BigEndian.AppendUint16(nil, n) }
func be32(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }

// ipPacket puts an IP header before a payload, and fills in the payload's checksum at an offset.
func ipPacket(from, to netip.Addr, protocol byte, payload []byte, checksumAt int) []byte {
	const (
		version4         = 0x45 // with a header of five words
		version6         = 0x60
		headerChecksumAt = 10
	)
	size := uint16(len(payload))
	addresses := slices.Concat(from.AsSlice(), to.AsSlice())
	copy(payload[checksumAt:], be16(checksum.Of(addresses, []byte{0, protocol}, be16(size), payload)))
	if to.Is6() {
		return slices.Concat([]byte{version6, 0, 0, 0}, be16(size), []byte{protocol, hopLimit}, addresses, payload)
	}
	header := slices.Concat([]byte{version4, 0}, be16(ipv4Header+size), be32(0), []byte{hopLimit, protocol, 0, 0}, addresses)
	copy(header[headerChecksumAt:], be16(checksum.Of(header)))
	return append(header, payload...)
}
