// Package checksum computes the Internet checksum (RFC 1071), which IP, ICMP, TCP and VRRP use.
package checksum

import (
	"encoding/binary"
	"math"
)

const wordBytes, wordBits = 2, 16

// Of returns the checksum of the parts of a packet. It is zero for a packet that already contains the right one. Only
// the last part may have an odd length.
func Of(parts ...[]byte) uint16 {
	var sum uint64
	for _, data := range parts {
		for ; len(data) >= wordBytes; data = data[wordBytes:] {
			sum += uint64(binary.BigEndian.Uint16(data))
		}
		if len(data) > 0 {
			sum += uint64(binary.BigEndian.Uint16([]byte{data[0], 0}))
		}
	}
	for sum > math.MaxUint16 {
		carry := sum >> wordBits
		sum = sum&math.MaxUint16 + carry
	}
	return ^uint16(sum)
}
