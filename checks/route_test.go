package checks

import (
	"bufio"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// checksWithRoute returns a check of each kind that connects, over the route.
func checksWithRoute(t testing.TB, r connect.Route) map[string]check.Check {
	t.Helper()
	return map[string]check.Check{
		"tcp":     TCP{Route: r, Send: []byte("x")},
		"tls":     newHandshake(t, Handshake{Route: r, TLSSettings: unverified}),
		"http":    newHTTP(t, httpcheck.HTTP{Route: r}),
		"udp":     UDP{Route: r, Reply: true},
		"dns":     DNS{Route: r},
		"dns/tcp": DNS{Route: r, TCP: true},
	}
}

// serversForRoutes runs a server for each check of checksWithRoute. They send the address of each client to clients.
func serversForRoutes(t testing.TB) (servers map[string]netip.AddrPort, clients chan netip.Addr) {
	t.Helper()
	clients = make(chan netip.Addr, 100)
	report := func(c net.Conn) { clients <- c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr() }
	return map[string]netip.AddrPort{
		"tcp": checktest.Serve(t, func(c *net.TCPConn) {
			report(c)
			checktest.Hold(c)
		}),
		"tls": checktest.ServeTLS(t, &tls.Config{}, func(c *tls.Conn) {
			report(c)
			c.Handshake()
			checktest.Hold(c.NetConn().(*net.TCPConn))
		}),
		"http": checktest.Serve(t, func(c *net.TCPConn) {
			report(c)
			http.ReadRequest(bufio.NewReader(c))
			io.WriteString(c, checktest.StatusOK+"Content-Length: 0\r\n\r\n")
			checktest.Closes(c)
		}),
		"udp": servertest.UDP(t, func(s *net.UDPConn, client netip.AddrPort, data []byte) {
			clients <- client.Addr()
			s.WriteToUDPAddrPort(data, client)
		}),
		"dns": servertest.UDP(t, func(s *net.UDPConn, client netip.AddrPort, data []byte) {
			clients <- client.Addr()
			s.WriteToUDPAddrPort(dnsResponse(t, data, unchanged), client)
		}),
		"dns/tcp": checktest.Serve(t, func(c *net.TCPConn) {
			report(c)
			response := dnsResponse(t, readQuery(c), unchanged)
			io.WriteString(c, withLength(response))
			checktest.Hold(c)
		}),
	}, clients
}

func TestRouteSource(t *testing.T) {
	servers, clients := serversForRoutes(t)
	for _, source := range []string{"", "127.0.0.2", "::ffff:127.0.0.3"} {
		addr, _ := netip.ParseAddr(source)
		want := addr.Unmap()
		if source == "" {
			want = netip.MustParseAddr("127.0.0.1")
		}
		for kind, c := range checksWithRoute(t, connect.Route{Source: addr}) {
			got := ask(t, c, servers[kind])

			checktest.ExpectBut(t, got, checktest.Pass)
			client := <-clients
			expect(t, kind+": address that the server saw", client.Unmap(), want)
		}
	}
}

func TestRouteSourceOfAnotherMachine(t *testing.T) {
	servers, _ := serversForRoutes(t)
	kinds := checksWithRoute(t, connect.Route{Source: netip.MustParseAddr("192.0.2.1")})
	kinds["icmp"] = ICMP{Route: connect.Route{Source: netip.MustParseAddr("192.0.2.1")}}
	servers["icmp"] = netip.MustParseAddrPort("127.0.0.1:0")
	for kind, c := range kinds {
		t.Run(kind, func(t *testing.T) {
			if kind == "icmp" {
				servertest.AsRoot(t)
			}

			got := ask(t, c, servers[kind])

			checktest.Expect(t, got,
				checktest.Unknown("cannot assign requested address: "+
					"the source is not an address of this machine, or no port is free (net.ipv4.ip_local_port_range)"))
		})
	}
}

func TestRouteInterface(t *testing.T) {
	servers, _ := serversForRoutes(t)
	servers["icmp"] = netip.MustParseAddrPort("127.0.0.1:0")
	for name, want := range map[string]check.Result{
		"lo":     checktest.Pass,
		"nosuch": checktest.Unknown("interface nosuch: no such device"),
	} {
		kinds := checksWithRoute(t, connect.Route{Interface: name})
		kinds["icmp"] = ICMP{Route: connect.Route{Interface: name}}
		for kind, c := range kinds {
			t.Run(kind+" over "+name, func(t *testing.T) {
				if kind == "icmp" {
					servertest.AsRoot(t)
				}

				got := askWithoutLeaks(t, c, servers[kind], want)

				checktest.ExpectBut(t, got, want)
			})
		}
	}
}

func TestRouteMistakes(t *testing.T) {
	for want, route := range map[string]connect.Route{
		`interface "xxxxxxxxxxxxxxxx": want a name of at most 15 bytes`: {Interface: strings.Repeat("x", 16)},
		`source ::1: of another address family than 127.0.0.1`: {
			Source: netip.IPv6Loopback(),
			Addr:   netip.MustParseAddr("127.0.0.1"),
		},
	} {
		_, httpErr := httpcheck.NewHTTP(httpcheck.HTTP{Route: route})
		_, tlsErr := NewHandshake(Handshake{Route: route})
		for kind, err := range map[string]error{
			"tcp": TCP{Route: route}.Mistakes(), "http": httpErr, "tls": tlsErr, "udp": UDP{Route: route}.Mistakes(),
			"dns": DNS{Route: route}.Mistakes(), "icmp": ICMP{Route: route}.Mistakes(),
		} {
			if err == nil || err.Error() != want {
				t.Errorf("%s: got %v, want %s", kind, err, want)
			}
		}
	}
}

// TestRouteSourceOfAnotherFamily has a mistake that shows only when the address of the server is known.
func TestRouteSourceOfAnotherFamily(t *testing.T) {
	servers, _ := serversForRoutes(t)
	for kind, c := range checksWithRoute(t, connect.Route{Source: netip.IPv6Loopback()}) {
		t.Run(kind, func(t *testing.T) {
			got := ask(t, c, servers[kind])

			checktest.Expect(t, got, checktest.Unknown("source ::1: of another address family than 127.0.0.1"))
		})
	}
}
