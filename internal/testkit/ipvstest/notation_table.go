package ipvstest

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// The files notation*.go read and write IPVS tables in a short notation, for tests of the engine.
//
// "1 wrr: 1=3 2=0" is the service tcp 10.0.0.1:80 with the destinations 192.168.0.1:80 of weight 3 and 192.168.0.2:80
// of weight 0.

// Table parses services, one on each line. A letter after a weight is the forwarding method: l is
// local, d is direct routing, none is NAT.
func Table(text string) ipvs.Table {
	var t ipvs.Table
	for line := range strings.Lines(text) {
		head, list, ok := strings.Cut(strings.TrimSpace(line), ":")
		if !ok {
			continue
		}
		var e ipvs.Entry
		var n int
		fmt.Sscanf(head, "%d %s", &n, &e.Scheduler)
		e.ServiceKey = VIP(n)
		for _, d := range Members(list) {
			e.Destinations = append(e.Destinations, ipvs.DestinationEntry{Destination: d})
		}
		t = append(t, e)
	}
	return t
}

// VIP returns the key of service n: tcp 10.0.0.n:80.
func VIP(n int) ipvs.ServiceKey {
	return ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(n)}), 80))
}

// RIP returns the address of server n: 192.168.0.n:80.
func RIP(n int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 168, byte(n >> 8), byte(n)}), 80)
}

// Dest parses a destination, such as "1=3".
func Dest(word string) ipvs.Destination {
	var n, weight int
	var method string
	fmt.Sscanf(word, "%d=%d%s", &n, &weight, &method)
	return ipvs.Destination{
		Addr: RIP(n), Weight: weight,
		Forward: map[string]ipvs.ForwardMethod{"": ipvs.NAT, "l": ipvs.Local, "d": ipvs.Direct}[method],
	}
}

// Members parses destinations, such as "1=5 2=0".
func Members(text string) (all []ipvs.Destination) {
	for word := range strings.FieldsSeq(text) {
		all = append(all, Dest(word))
	}
	return all
}

// MembersText formats destinations as Members parses them.
func MembersText(all []ipvs.Destination) string {
	var words []string
	for _, d := range all {
		words = append(words, fmt.Sprintf("%s=%d", ServerName(d.Addr), d.Weight))
	}
	return strings.Join(words, " ")
}

// Addrs parses numbers of servers, such as "1 2".
func Addrs(text string) (all []netip.AddrPort) {
	for word := range strings.FieldsSeq(text) {
		all = append(all, RIP(Number(word)))
	}
	return all
}

// ServerName returns the number of a server: the n of [RIP].
func ServerName(addr netip.AddrPort) string {
	b := addr.Addr().As4()
	return strconv.Itoa(int(b[2])<<8 | int(b[3]))
}

// Number parses a number. It returns 0 for any other text.
func Number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}
