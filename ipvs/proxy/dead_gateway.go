package proxy

import (
	"encoding/binary"
	"net/netip"
	"strconv"
)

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
