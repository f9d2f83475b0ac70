package checks

import (
	"bufio"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestProxyHeaderWithServers(t *testing.T) {
	servertest.Installed(t, "haproxy")
	ask200 := TCP{Send: []byte("GET / HTTP/1.0\r\n\r\n"), Expect: []byte(" 200 ")}
	servers := map[string]netip.AddrPort{
		"haproxy": checktest.Haproxy(t),
		"nginx":   checktest.Nginx(t, "server { listen LISTEN proxy_protocol; location / { return 200 ready; } }"),
	}
	for name, addr := range servers {
		for _, version := range []connect.ProxyProtocol{connect.ProxyV1, connect.ProxyV2} {
			t.Run(name+" accepts "+string(version), func(t *testing.T) {
				c := ask200
				c.Proxy = version
				want := checktest.Passing("answer as expected")

				got := askWithoutLeaks(t, c, addr, want)
				checktest.Expect(t, got, want)
			})
		}
		t.Run(name+" requires it", func(t *testing.T) {
			got := ask(t, ask200, addr)

			expect(t, "outcome", got.Outcome, check.Fail)
			expectMatch(t, "cause", string(got.Cause), "^(body|refused)$")
		})
	}
}

// TestProxyHeaderBytes checks that the header comes first.
func TestProxyHeaderBytes(t *testing.T) {
	for version, want := range map[connect.ProxyProtocol]string{
		"":              "",
		connect.ProxyV1: "PROXY TCP4 127.0.0.1 127.0.0.1 FROM TO\r\n",
		connect.ProxyV2: "\x0d\x0a\x0d\x0a\x00\x0d\x0a\x51\x55\x49\x54\x0a\x20\x00\x00\x00",
	} {
		addr := checktest.Serve(t, func(c *net.TCPConn) {
			from := c.RemoteAddr().(*net.TCPAddr)
			to := c.LocalAddr().(*net.TCPAddr)
			want := strings.Replace(want, "FROM TO", fmt.Sprint(from.Port, to.Port), 1) + "~"
			got, err := bufio.NewReader(c).ReadString('~')
			if got != want {
				t.Errorf("%q: sent %q, %v; want %q", version, got, err, want)
			}
			c.Write([]byte("ok"))
			checktest.Hold(c)
		})
		c := TCP{Proxy: version, Send: []byte("~"), Expect: []byte("ok")}

		got := ask(t, c, addr)

		checktest.Expect(t, got, checktest.Pass)
	}
}

func TestAnUnknownProxyProtocolIsRejected(t *testing.T) {
	expectOneMistake(t, TCP{Proxy: "v3"}.Mistakes(), "proxy_protocol ")
}
