package checks

import (
	"bufio"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/checktest"
	"luavs/checks/connect"
	"luavs/checks/servertest"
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
				checktest.LeavesNothing(t, func() {
					checktest.Expect(t, checktest.Ask(t, c, addr, checktest.Long), checktest.Passing("answer as expected"))
				})
			})
		}
		t.Run(name+" requires it", func(t *testing.T) {
			if res := checktest.Ask(t, ask200, addr, checktest.Long); res.Outcome != check.Fail || res.Cause != check.Body && res.Cause != check.Refused {
				t.Errorf("without a header: %+v", res)
			}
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
			from, to := c.RemoteAddr().(*net.TCPAddr), c.LocalAddr().(*net.TCPAddr)
			want := strings.Replace(want, "FROM TO", fmt.Sprint(from.Port, to.Port), 1) + "~"
			if got, err := bufio.NewReader(c).ReadString('~'); got != want {
				t.Errorf("%q: sent %q, %v; want %q", version, got, err, want)
			}
			c.Write([]byte("ok"))
			checktest.Hold(c)
		})
		c := TCP{Proxy: version, Send: []byte("~"), Expect: []byte("ok")}
		checktest.Expect(t, checktest.Ask(t, c, addr, checktest.Long), checktest.Pass)
	}
	if err := connect.ProxyProtocol("v3").Mistake(); err == nil {
		t.Error("v3 is accepted")
	}
}
