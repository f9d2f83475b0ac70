//go:build kernel

package checks

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"testing"

	"luavs/internal/checksum"
	"luavs/internal/testkit/checktest"
)

// TestKernelPingIgnoresARedirect plays a router that forwards a request and also reports a better route.
func TestKernelPingIgnoresARedirect(t *testing.T) {
	const ignoreAll = "/proc/sys/net/ipv4/icmp_echo_ignore_all"
	runIP(t, "echo 0 >"+ignoreAll, "echo 1 >"+ignoreAll)
	setPingGroups(t, "0 0")
	t.Cleanup(func() { setPingGroups(t, "1 0") })
	loopback := &net.IPAddr{IP: net.IPv4(127, 0, 0, 1)}
	router, err := net.ListenIP("ip4:icmp", loopback)
	if err != nil {
		t.Fatal(err)
	}
	defer router.Close()
	send := func(message []byte) {
		binary.BigEndian.PutUint16(message[2:], 0)
		binary.BigEndian.PutUint16(message[2:], checksum.Of(message))
		router.WriteTo(message, loopback)
	}
	go func() {
		for buf := make([]byte, 1500); ; {
			n, err := router.Read(buf) // with the IP header
			if err != nil {
				return
			}
			if request := skipIPv4Header(buf[:n]); len(request) > 0 && request[0] == echo4 {
				redirect := []byte{5, 1, 0, 0, 127, 0, 0, 2} // for a host, to another gateway
				send(slices.Concat(redirect, buf[:n]))
				send(replyTo(false, request))
			}
		}
	}()

	got := ask(t, ICMP{Count: 3, Replies: 3}, netip.MustParseAddrPort("127.0.0.1:0"))

	checktest.Expect(t, got, checktest.Pass)
}
