package proxy

import (
	"encoding/binary"
	"net/netip"
	"strconv"
)

// If a gateway does not respond to ARP, the kernel gives up the handshakes that it cannot answer, and counts them as
// drops of the listener. Banned and forged clients cause drops too, so only both facts together show that clients fail.
// With IPv6, the kernel counts nothing.

// hasDeadGateway reports whether the kernel fails to find the hardware address of the default gateway.
func hasDeadGateway() bool {
	const addressColumn, flagsColumn = 0, 2
	const unresolved = "0x0"
	gateway := defaultGateway().String()
	for row := range rowsOf("arp", flagsColumn+1) {
		if row[addressColumn] == gateway {
			return row[flagsColumn] == unresolved
		}
	}
	return false
}

// defaultGateway returns the gateway of the first route, which is the preferred default route if there is one. It reads
// no further, because a director with BGP may have a million routes.
func defaultGateway() netip.Addr {
	const gatewayColumn = 2
	for row := range rowsOf("route", gatewayColumn+1) {
		number, err := strconv.ParseUint(row[gatewayColumn], 16, 32)
		if err == nil { // Otherwise the row is the heading.
			var ip [4]byte
			binary.NativeEndian.PutUint32(ip[:], uint32(number))
			return netip.AddrFrom4(ip)
		}
	}
	return netip.Addr{}
}

// newDrops returns how many handshakes over IPv4 the kernel has given up since the last call. It needs the proxy's lock.
func (s *service) newDrops() (count int) {
	if s.isUDP() || s.firstListener().addr.Addr().Is6() {
		return 0
	}
	for _, l := range s.listeners {
		total := l.drops()
		count += int(total - l.knownDrops)
		l.knownDrops = total
	}
	return count
}
