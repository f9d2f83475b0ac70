package packet

import (
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRepliesToASYN(t *testing.T) {
	const flagACK, sequence = 0x10, 7
	for _, tt := range []struct {
		address string
		flags   byte
		options []byte
		want    Reply
	}{
		{"10.0.0.1", flagSYN | flagACK, append([]byte{mssOption, 4}, be16(1460)...), Reply{Accepted: true, MSS: 1460}},
		{"fd00::1", flagSYN | flagACK, []byte{1, 1, 4, 2}, Reply{Accepted: true}},
		{"10.0.0.1", flagRST | flagACK, nil, Reply{Refused: true}},
	} {
		host := netip.MustParseAddr(tt.address)
		segment := slices.Concat(make([]byte, tcpHeader), tt.options)
		segment[tcpFlagsAt] = tt.flags
		copy(segment[tcpAckAt:], be32(sequence))
		packet := ipPacket(host, host, unix.IPPROTO_TCP, segment, tcpChecksumAt)

		got, ack := replyOf(frame{etherType: etherTypeOf(host), data: packet})

		if got != tt.want || ack != sequence || !got.Answered() {
			t.Errorf("%s: got %+v for %d, want the answer %+v for %d", host, got, ack, tt.want, sequence)
		}
	}
}
