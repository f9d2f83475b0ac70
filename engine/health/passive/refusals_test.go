package passive

import (
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/bpf"
)

// tcpPackets has an IP header for each version, and the sender of a packet that continues with source port 80.
var tcpPackets = []struct {
	version ipVersion
	header  []byte
	sender  string
}{
	{ipv4, []byte{0x46, 9: 6, 12: 192, 168, 0, 1, 23: 0}, "192.168.0.1:80"}, // This header has four bytes of options.
	{ipv6, []byte{0x60, 6: 6, 8: 0xfd, 23: 1, 39: 0}, "[fd00::1]:80"},
}

func TestOnlyRefusalsPassTheFilter(t *testing.T) {
	const synAndAck = 0x12
	for _, ip := range tcpPackets {
		filter, err := bpf.NewVM(refusalFilter(ip.version))
		if err != nil {
			t.Fatal(err)
		}
		for name, c := range map[string]struct {
			segment []byte
			want    bool
		}{
			"a refusal":                       {[]byte{1: 80, 13: refusalFlags}, true},
			"the reset of an open connection": {[]byte{1: 80, 7: 1, 13: refusalFlags}, false},
			"an accepted connection":          {[]byte{1: 80, 13: synAndAck}, false},
		} {
			kept, err := filter.Run(slices.Concat(ip.header, c.segment))
			if err != nil {
				t.Fatal(err)
			}
			if got := kept > 0; got != c.want {
				t.Errorf("%s from %s: the filter passes it: got %v, want %v", name, ip.sender, got, c.want)
			}
		}
	}
}

func TestOnlyAPacketThatIncludesItsSourcePortHasASender(t *testing.T) {
	for _, ip := range tcpPackets {
		packet := slices.Concat(ip.header, []byte{0, 80})
		if got := senderOf(packet); got != netip.MustParseAddrPort(ip.sender) {
			t.Errorf("%x: got sender %v, want %s", packet, got, ip.sender)
		}
		for size := range len(packet) {
			if got := senderOf(packet[:size]); got.IsValid() {
				t.Errorf("%x: got sender %v, want none", packet[:size], got)
			}
		}
	}
}
