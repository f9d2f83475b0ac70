//go:build kernel

package proxy

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

const firstNarrowPort, lastNarrowPort = 40000, 40199

// narrowPorts leaves the network namespace 200 local ports until the test ends.
func narrowPorts(t *testing.T) {
	t.Helper()
	const path = "/proc/sys/net/ipv4/ip_local_port_range"
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.WriteFile(path, before, 0) })
	if err := os.WriteFile(path, fmt.Append(nil, firstNarrowPort, lastNarrowPort), 0); err != nil {
		t.Fatal(err)
	}
}

// bindUDP returns a socket that is closed when the test ends.
func bindUDP(t *testing.T, ip string, port int) *net.UDPConn {
	t.Helper()
	c, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(ip), Port: port})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// query sends a datagram, and expects a reply from the same address.
func query(t *testing.T, c *net.UDPConn, to netip.AddrPort) {
	t.Helper()
	c.SetDeadline(time.Now().Add(20 * time.Second))
	if _, err := c.WriteToUDPAddrPort([]byte("?"), to); err != nil {
		t.Fatal(err)
	}
	_, from, err := c.ReadFromUDPAddrPort(make([]byte, 16))
	if err != nil || from != to {
		t.Fatalf("%v queried %v: reply from %v, %v", c.LocalAddr(), to, from, err)
	}
}

func TestKernelFlowsLeavePortsFree(t *testing.T) {
	for name, taken := range map[string]int{"alone": 0, "another program has most ports": 120} {
		t.Run(name, func(t *testing.T) {
			narrowPorts(t)
			l := newDatagramLab(t, "127.77.0.1:7023", false)
			l.answerDatagrams("a")
			for range taken {
				bindUDP(t, "127.0.0.1", 0)
			}
			const clients, healthChecks = 300, 15
			regular := bindUDP(t, "127.0.0.1", 9999)
			for i := range clients {
				query(t, bindUDP(t, "127.0.0.1", 10000+i), l.spec.Addr)
				query(t, regular, l.spec.Addr)
			}
			if got := l.entry().Stats.Connections; got != clients+1 {
				t.Errorf("%d flows, want %d: the one in use must not be evicted", got, clients+1)
			}
			for range healthChecks {
				bindUDP(t, "127.0.0.1", 0)
			}
		})
	}
}

func TestKernelLogBlamesNoServerForAShortageOfPorts(t *testing.T) {
	for network, protocol := range map[string]ipvs.Protocol{"tcp": ipvs.TCP, "udp": ipvs.UDP} {
		t.Run(network, func(t *testing.T) {
			l, logged := newLoggingLab(t, protocol)
			l.set(ipvs.AddDestination, ipvs.Destination{Addr: netip.MustParseAddrPort("127.0.0.1:7411"), Weight: 1})
			narrowPorts(t)
			for port := firstNarrowPort; port <= lastNarrowPort; port++ {
				bindUDP(t, "0.0.0.0", port)
				listener, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: port})
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { listener.Close() })
			}
			source := map[string]net.Addr{"tcp": &net.TCPAddr{Port: 7412}, "udp": &net.UDPAddr{Port: 7412}}[network]

			// The proxy may reset the connection before the dial returns.
			c, err := (&net.Dialer{LocalAddr: source}).Dial(network, l.spec.Addr.String())
			if err == nil {
				defer c.Close()
				c.Write([]byte("?"))
			}

			logged.await(t, ":7412 ", "end=error")
		})
	}
}

func TestKernelReplyComesFromTheQueriedAddress(t *testing.T) {
	ipvstest.Command(t, "ip", "addr", "replace", "2001:db8:7::2/128", "dev", "lo", "nodad")
	for _, tt := range []struct{ wildcard, first, second string }{
		{"0.0.0.0", "127.0.0.1", "127.0.0.2"},
		{"::", "::1", "2001:db8:7::2"},
	} {
		t.Run(tt.wildcard, func(t *testing.T) {
			at := func(ip string) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr(ip), 7024) }
			spec := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.UDP, at(tt.second)), Scheduler: "rr"}
			l := startLabWith(t, spec, Options{ListenAt: netip.MustParseAddr(tt.wildcard)})
			l.answerDatagrams("a")
			c := bindUDP(t, tt.first, 0)
			for _, ip := range []string{tt.second, tt.first, tt.second} {
				query(t, c, at(ip))
			}
		})
	}
}
