package checks

import (
	"encoding/binary"

	"luavs/internal/checksum"
)

// The message types of ICMP (RFC 792) and ICMPv6 (RFC 4443, 4).
const (
	echo4  = 8
	reply4 = 0
	echo6  = 128
	reply6 = 129
)

// The layout of the header of an echo request or reply, in bytes.
const (
	echoTypeOffset     = 0
	echoCodeOffset     = 1
	echoChecksumOffset = 2
	echoIDOffset       = 4
	echoSequenceOffset = 6
	echoHeaderSize     = 8
)

// The size of an IPv4 header depends on its options.
const (
	minIPv4Header = 20
	maxIPv4Header = 60
)

// echoRequest returns an echo request. The kernel adds the checksum of ICMPv6.
func echoRequest(isIPv6 bool, id, sequence uint16, data []byte) []byte {
	message := make([]byte, echoHeaderSize+len(data))
	binary.BigEndian.PutUint16(message[echoIDOffset:], id)
	binary.BigEndian.PutUint16(message[echoSequenceOffset:], sequence)
	copy(message[echoHeaderSize:], data)
	if isIPv6 {
		message[echoTypeOffset] = echo6
		return message
	}
	message[echoTypeOffset] = echo4
	binary.BigEndian.PutUint16(message[echoChecksumOffset:], checksum.Of(message))
	return message
}

// An echoReply shares its data with the packet that it was parsed from.
type echoReply struct {
	id       uint16
	sequence uint16
	data     []byte
}

func echoReplyType(isIPv6 bool) byte {
	if isIPv6 {
		return reply6
	}
	return reply4
}

// readEchoReply parses a message that begins with the ICMP header.
func readEchoReply(isIPv6 bool, message []byte) (echoReply, bool) {
	if len(message) < echoHeaderSize {
		return echoReply{}, false
	}
	if message[echoTypeOffset] != echoReplyType(isIPv6) || message[echoCodeOffset] != 0 {
		return echoReply{}, false
	}
	return echoReply{
		id:       binary.BigEndian.Uint16(message[echoIDOffset:]),
		sequence: binary.BigEndian.Uint16(message[echoSequenceOffset:]),
		data:     message[echoHeaderSize:],
	}, true
}

// skipIPv4Header returns what follows the IPv4 header (RFC 791, 3.1), or nil if there is no such header.
func skipIPv4Header(packet []byte) []byte {
	if len(packet) < minIPv4Header {
		return nil
	}
	// The first byte holds the version, and the size of the header in words of four bytes.
	version := packet[0] >> 4
	headerSize := int(packet[0]&0xf) * 4
	if version != 4 || headerSize < minIPv4Header || headerSize > len(packet) {
		return nil
	}
	return packet[headerSize:]
}
