package packet

import (
	"bytes"
	"testing"

	"golang.org/x/sys/unix"
)

func FuzzReplies(f *testing.F) {
	for size := range snapshot {
		f.Add(bytes.Repeat([]byte{unix.IPPROTO_ICMPV6}, size))
		f.Add(bytes.Repeat([]byte{mssOption}, size))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, etherType := range []uint16{unix.ETH_P_ARP, unix.ETH_P_IP, unix.ETH_P_IPV6} {
			received := frame{etherType: etherType, data: data}
			if addr, _ := claimOf(received); !bytes.Contains(data, addr.AsSlice()) {
				t.Errorf("%v is not in the frame", addr)
			}
			if reply, _ := replyOf(received); reply.Answered() && len(data) < ipv4Header+tcpHeader {
				t.Error("a truncated frame counts as a reply")
			}
		}
	})
}
