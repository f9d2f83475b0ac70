package packet

import (
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestWhoClaimsAnAddress(t *testing.T) {
	const targetMACOption = 2
	sender, named := MAC{1}, MAC{2}
	ipv4, ipv6 := netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("fd00::1")
	advert := func(protocol byte, options ...byte) []byte {
		message := slices.Concat([]byte{advertisement, 0, 0, 0}, be32(0), ipv6.AsSlice(), options)
		return ipPacket(ipv6, ipv6, protocol, message, icmpChecksumAt)
	}
	arp := slices.Concat(make([]byte, arpOperationAt), be16(arpReply), named[:], ipv4.AsSlice())
	option := append([]byte{targetMACOption, 1}, named[:]...)
	for _, tt := range []struct {
		name      string
		etherType uint16
		data      []byte
		want      netip.Addr
		wantOwner MAC
	}{
		{"ARP", unix.ETH_P_ARP, arp, ipv4, named},
		{"an advertisement", unix.ETH_P_IPV6, advert(unix.IPPROTO_ICMPV6, option...), ipv6, named},
		{"one without a MAC", unix.ETH_P_IPV6, advert(unix.IPPROTO_ICMPV6), ipv6, sender},
		{"another protocol", unix.ETH_P_IPV6, advert(unix.IPPROTO_UDP), netip.Addr{}, sender},
	} {
		got, owner := claimOf(frame{peer: sender, etherType: tt.etherType, data: tt.data})

		if got != tt.want || owner != tt.wantOwner {
			t.Errorf("%s: got %v at %v, want %v at %v", tt.name, got, owner, tt.want, tt.wantOwner)
		}
	}
}
