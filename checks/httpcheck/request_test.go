package httpcheck

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

func TestHTTPRequestText(t *testing.T) {
	at := netip.MustParseAddrPort
	tests := []struct {
		name     string
		settings HTTP
		addr     netip.AddrPort
		want     string
	}{
		{
			"default settings",
			HTTP{},
			at("10.0.0.1:80"),
			"GET / HTTP/1.1|Host: 10.0.0.1|User-Agent: luavs|Connection: close||",
		},
		{
			"another port",
			HTTP{},
			at("10.0.0.1:8080"),
			"GET / HTTP/1.1|Host: 10.0.0.1:8080|User-Agent: luavs|Connection: close||",
		},
		{
			"the default port of HTTPS",
			HTTP{TLS: true},
			at("10.0.0.1:443"),
			"GET / HTTP/1.1|Host: 10.0.0.1|User-Agent: luavs|Connection: close||",
		},
		{
			"IPv6 without its zone",
			HTTP{},
			at("[fe80::1%eth0]:80"),
			"GET / HTTP/1.1|Host: [fe80::1]|User-Agent: luavs|Connection: close||",
		},
		{
			"IPv6 with a port",
			HTTP{},
			at("[2001:db8::1]:81"),
			"GET / HTTP/1.1|Host: [2001:db8::1]:81|User-Agent: luavs|Connection: close||",
		},
		{
			"a method that may have a body, without one (RFC 9110, 8.6)",
			HTTP{Method: "POST"},
			at("10.0.0.1:80"),
			"POST / HTTP/1.1|Host: 10.0.0.1|User-Agent: luavs|Content-Length: 0|Connection: close||",
		},
		{
			"a binary body",
			HTTP{Method: "PUT", Host: "a", RequestBody: []byte("\x00")},
			at("10.0.0.1:80"),
			"PUT / HTTP/1.1|Host: a|User-Agent: luavs|Content-Length: 1|Connection: close||\x00",
		},
		{
			"another protocol",
			HTTP{Header: map[string][]string{"connection": {"keep-alive, Upgrade"}, "Upgrade": {"websocket"}}},
			at("10.0.0.1:80"),
			"GET / HTTP/1.1|Host: 10.0.0.1|User-Agent: luavs|Connection: keep-alive, Upgrade|Upgrade: websocket||",
		},
		{
			"all settings",
			HTTP{
				Method: "POST", Path: "//a?b=%20c", Host: "www.example.org", RequestBody: []byte("{}"),
				Header: map[string][]string{"user-agent": {"probe"}, "X-B": {"2", "3"}, "X-A": {"1"}},
			},
			at("10.0.0.1:80"),
			"POST //a?b=%20c HTTP/1.1|Host: www.example.org|User-Agent: probe|X-A: 1|X-B: 2|X-B: 3|" +
				"Content-Length: 2|Connection: close||{}",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, tt.settings)
			want := strings.ReplaceAll(tt.want, "|", crlf)

			expect(t, "request", string(c.newRequest(tt.addr).text()), want)
			if session := c.NewSession(); session != nil {
				expect(t, "request of a poller", string(session.AppendOutput(nil, tt.addr)), want)
			}
		})
	}
}

func TestOnlyAProxyGetsItsCredentials(t *testing.T) {
	for usesTLS, want := range map[bool]string{false: "Bearer token", true: ""} {
		c := newHTTP(t, HTTP{TLS: usesTLS, ProxyFor: "web", ProxyAuth: Auth{Bearer: "token"}})

		req := c.newRequest(netip.AddrPort{})

		expect(t, req.scheme+" request", req.header.Get("Proxy-Authorization"), want)
	}
}

func TestATunnelRequestNamesAPort(t *testing.T) {
	const format = "CONNECT %s HTTP/1.1\r\nHost: %[1]s\r\nUser-Agent: luavs\r\nProxy-Authorization: Bearer t\r\n\r\n"
	for host, want := range map[string]string{"web": "web:443", "web:8443": "web:8443", "[::1]": "[::1]:443"} {
		c := newHTTP(t, HTTP{TLS: true, ProxyFor: host, ProxyAuth: Auth{Bearer: "t"}})

		got := checktest.Made(t, c.tunnelRequest, netip.AddrPort{})

		expect(t, "request", got, fmt.Sprintf(format, want))
	}
}
