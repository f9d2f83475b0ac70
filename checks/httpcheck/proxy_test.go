package httpcheck

import (
	"fmt"
	"net"
	"net/netip"
	"testing"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestHTTPThroughProxies(t *testing.T) {
	servertest.Installed(t, "nginx", "tinyproxy-bin")
	ca := checktest.NewAuthority(t)
	web := checktest.Nginx(t, checktest.NginxSites)
	secure := checktest.NginxTLS(t, ca)
	proxy := servertest.Tinyproxy(t, "BasicAuth luavs secret")
	login := Auth{User: "luavs", Password: "secret"}
	overTLS := tlsclient.TLSSettings{RootCAs: ca.Certificate()}
	closed := servertest.Port(t)
	tests := []struct {
		name     string
		server   netip.AddrPort
		settings HTTP
		want     check.Result
	}{
		{
			"HTTP",
			web,
			HTTP{Through: proxy, ProxyAuth: login, Status: statusSet(t, "404"), BodyContains: "no such site"},
			checktest.Pass,
		},
		{
			"HTTPS",
			secure,
			HTTP{Through: proxy, ProxyAuth: login, TLS: true, TLSSettings: overTLS, Host: "good.example"},
			checktest.Pass,
		},
		{
			"HTTP without the password",
			web,
			HTTP{Through: proxy},
			checktest.Fail(check.Status, "status 407, want 200-299"),
		},
		{
			"HTTPS without the password",
			secure,
			HTTP{Through: proxy, TLS: true, TLSSettings: overTLS},
			checktest.Fail(check.Status, "the proxy answers CONNECT with status 407"),
		},
		{
			"HTTPS with another password",
			secure,
			HTTP{Through: proxy, TLS: true, ProxyAuth: Auth{User: "luavs", Password: "guess"}},
			checktest.Fail(check.Status, "the proxy answers CONNECT with status 401"),
		},
		{
			"the server is down",
			closed,
			HTTP{Through: proxy, ProxyAuth: login, TLS: true},
			checktest.Fail(check.Status, "the proxy answers CONNECT with status 500"),
		},
		{"the proxy is down", web, HTTP{Through: closed}, checktest.Fail(check.Refused, "connection refused")},
		{
			"a certificate for another name",
			secure,
			HTTP{Through: proxy, ProxyAuth: login, TLS: true, TLSSettings: overTLS, Host: "wrong.example"},
			checktest.Fail(check.TLS, "certificate: x509: certificate is valid for other.example, not wrong.example"),
		},

		{
			"the server is a proxy, HTTP",
			proxy,
			HTTP{ProxyFor: web.String(), ProxyAuth: login, Status: statusSet(t, "404"), BodyContains: "no such site"},
			checktest.Pass,
		},
		{
			"the server is a proxy, HTTPS",
			proxy,
			HTTP{ProxyFor: secure.String(), ProxyAuth: login, TLS: true, TLSSettings: overTLS},
			checktest.Pass,
		},
		{
			"the server is a proxy, and its server is down",
			proxy,
			HTTP{ProxyFor: closed.String(), ProxyAuth: login},
			checktest.Fail(check.Status, "status 500, want 200-299"),
		},
		{
			"HTTP/2",
			secure,
			HTTP{
				Through:     proxy,
				ProxyAuth:   login,
				TLS:         true,
				TLSSettings: overTLS,
				Host:        "good.example",
				Version:     HTTP2,
			},
			checktest.Fail(check.TLS, "TLS handshake: remote error: no application protocol"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, tt.settings)

			got := askWithoutLeaks(t, c, tt.server, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

func TestProxyFailures(t *testing.T) {
	tests := []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{"stalls", checktest.Hold, checktest.Fail(check.Timeout, "no answer within 400ms (connected, CONNECT sent)")},
		{
			"closes",
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.Protocol, "the server closed without an answer"),
		},
		{
			"resets",
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected, CONNECT sent)"),
		},
		{
			"sends endless headers",
			checktest.Greets(checktest.StatusOK, checktest.Endless("X: y\r\n")),
			checktest.Fail(check.Protocol, "header: more than 65536 bytes"),
		},
		{
			"stalls after its response",
			checktest.Answers(checktest.StatusOK+"\r\n", checktest.Hold),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected, CONNECT sent, tunnel open)"),
		},
		{
			"sends more than its response",
			checktest.Answers(checktest.StatusOK+"\r\nmore", checktest.Hold),
			checktest.Fail(check.Protocol, "the proxy sends more than its answer to CONNECT"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, HTTP{TLS: true, Through: checktest.Serve(t, tt.server)})
			closed := servertest.Port(t)

			got := askWithoutLeaks(t, c, closed, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

// TestHTTPWithTheProxyProtocol has servers that require a PROXY header on each connection.
func TestHTTPWithTheProxyProtocol(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	template := checktest.CertificateFor("127.0.0.1", ca.Cert.NotBefore, ca.Cert.NotAfter)
	path := ca.Issue(t, t.TempDir(), "server", template, false)
	secure := checktest.Nginx(t, fmt.Sprintf("server { listen LISTEN ssl http2 proxy_protocol; ssl_certificate %s.crt;"+
		" ssl_certificate_key %s.key; location / { return 200 \"ready $server_protocol\"; } }", path, path))
	balancer := checktest.Haproxy(t)
	for _, version := range []connect.ProxyProtocol{connect.ProxyV1, connect.ProxyV2} {
		c := newHTTP(t, HTTP{Proxy: version, BodyContains: "ready"})

		got := ask(t, c, balancer)
		checktest.Expect(t, got, checktest.Pass)

		for _, h := range []HTTPVersion{HTTP11, HTTP2} {
			settings := HTTP{
				Proxy:        version,
				TLS:          true,
				Version:      h,
				TLSSettings:  tlsclient.TLSSettings{RootCAs: ca.Certificate()},
				BodyContains: "ready",
			}

			got := ask(t, newHTTP(t, settings), secure)
			checktest.ExpectBut(t, got, checktest.Pass)
		}
	}
}
