package servertest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"testing"
)

// firstPort is the lowest port that Port returns.
const firstPort = 10000

// Port returns a loopback address whose port is free for TCP and UDP.
//
// It stays free until the test uses it. The kernel does not choose it for connections,
// because it is outside their range (ip_local_port_range in ip(7)). Other tests, in any
// process, do not get it until this one ends, because the name of a socket reserves it.
func Port(t testing.TB) netip.AddrPort {
	t.Helper()
	end := firstEphemeral(t)
	for range 1000 {
		port := firstPort + rand.IntN(end-firstPort)
		reserved, err := net.Listen("unix", fmt.Sprintf("@luavs-test-port-%d", port))
		if err != nil {
			continue
		}
		addr := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(port))
		if isFree(addr) {
			t.Cleanup(func() { reserved.Close() })
			return addr
		}
		reserved.Close()
	}
	t.Fatal("no port is free")
	return netip.AddrPort{}
}

// firstEphemeral returns the first port that the kernel chooses for connections. On a
// machine where that range has nearly all ports, it returns the end of all ports, and a
// port may not stay free.
func firstEphemeral(t testing.TB) int {
	t.Helper()
	text, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		t.Fatal(err)
	}
	var first int
	if _, err := fmt.Sscan(string(text), &first); err != nil {
		t.Fatalf("ip_local_port_range %q: %v", text, err)
	}
	if first < firstPort+1000 {
		return 1 << 16
	}
	return first
}

func isFree(addr netip.AddrPort) bool {
	l, err := net.Listen("tcp", addr.String())
	if err != nil {
		return false
	}
	defer l.Close()
	u, err := net.ListenPacket("udp", addr.String())
	if err != nil {
		return false
	}
	u.Close()
	return true
}
