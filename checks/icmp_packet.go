package checks

import (
	"encoding/binary"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"luavs/internal/checksum"
)

// A ping sends echo requests, and accepts only the replies to its own.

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

// filterReplies makes a raw socket receive only replies to requests with this ID, so that the pings of other programs
// do not fill its buffer. It discards what arrived before. ICMP errors about our requests are still reported.
func (s *datagramSocket) filterReplies(isIPv6 bool, id uint16) error {
	instructions, err := bpf.Assemble(replyFilter(isIPv6, id))
	if err != nil {
		return err
	}
	filter := make([]unix.SockFilter, len(instructions))
	for i, instruction := range instructions {
		filter[i] = unix.SockFilter{Code: instruction.Op, Jt: instruction.Jt, Jf: instruction.Jf, K: instruction.K}
	}
	return s.control(func(fd int) error {
		program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
		if err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &program); err != nil {
			return err
		}
		discardReceived(fd)
		return nil
	})
}

// discardReceived empties the queue of a non-blocking socket.
func discardReceived(fd int) {
	for {
		_, _, err := unix.Recvfrom(fd, nil, unix.MSG_TRUNC)
		if err != nil {
			return
		}
	}
}

// replyFilter returns a BPF program that accepts only echo replies with an ID.
func replyFilter(isIPv6 bool, id uint16) []bpf.Instruction {
	// Register X gets the offset of the ICMP header. Only IPv4 packets begin with their IP header.
	var findHeader bpf.Instruction = bpf.LoadMemShift{Off: 0}
	if isIPv6 {
		findHeader = bpf.LoadConstant{Dst: bpf.RegX, Val: 0}
	}

	// A filter returns how many bytes to keep. Both jumps lead to reject.
	accept := bpf.RetConstant{Val: 1 << 16}
	reject := bpf.RetConstant{Val: 0}
	return []bpf.Instruction{
		findHeader,
		bpf.LoadIndirect{Off: echoTypeOffset, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: uint32(echoReplyType(isIPv6)), SkipTrue: 3},
		bpf.LoadIndirect{Off: echoIDOffset, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: uint32(id), SkipTrue: 1},
		accept,
		reject,
	}
}
