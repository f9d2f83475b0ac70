package vrrp

import (
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"
)

// These are parts of messages, in hexadecimal.
const (
	hexMAC  = "020000000005"
	hexIPv6 = "fd000000000000000000000012345678"
)

func fromHex(t *testing.T, text string) []byte {
	t.Helper()
	data, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	must(t, err)
	return data
}

func TestNeighbourMessagesOnTheWire(t *testing.T) {
	ip6 := netip.MustParseAddr("fd00::1234:5678")
	for _, tt := range []struct {
		name string
		got  []byte
		want string
	}{
		{"ARP", arpRequest(macOf(5), host(2), host(1)), "0001080006040001" + hexMAC + "0a000002 000000000000 0a000001"},
		{"solicitation", neighbourSolicitation(macOf(5), ip6), "87000000 00000000" + hexIPv6 + "0101" + hexMAC},
		{"advertisement", neighbourAdvertisement(macOf(5), ip6), "88000000 a0000000" + hexIPv6 + "0201" + hexMAC},
		{"group", solicitedNodeGroup(ip6).AsSlice(), "ff020000 00000000 00000001 ff345678"},
	} {
		expect(t, tt.name, tt.got, fromHex(t, tt.want))
	}
}

func TestOnlyAWholeAnswerNamesAHost(t *testing.T) {
	for _, tt := range []struct {
		name, message string
		is6           bool
		want          string
	}{
		{"an ARP reply", "0001080006040002" + hexMAC + "0a000001 020000000009 00000000", false, "10.0.0.1"},
		{"a short ARP reply", "0001080006040002" + hexMAC + "0a000001 020000000009 000000", false, ""},
		{"an ARP request", "0001080006040001" + hexMAC + "0a000001 020000000009 00000000", false, ""},
		{"an advertisement", "88000000 60000000" + hexIPv6 + "0201" + hexMAC, true, "fd00::1234:5678"},
		{"an advertisement without a MAC", "88000000 60000000" + hexIPv6, true, ""},
		{"another option", "88000000 60000000" + hexIPv6 + "0101" + hexMAC, true, ""},
		{"a solicitation", "87000000 00000000" + hexIPv6 + "0201" + hexMAC, true, ""},
	} {
		ip, mac := parseAnswer(fromHex(t, tt.message), tt.is6)

		if tt.want == "" {
			expect(t, "address in "+tt.name, ip, netip.Addr{})
			continue
		}
		expect(t, "address in "+tt.name, ip.String(), tt.want)
		expect(t, "MAC in "+tt.name, mac, macOf(5))
	}
}
