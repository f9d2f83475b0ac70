package httpcheck

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestHTTPSWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	addr := checktest.NginxTLS(t, ca)
	secure := func(host, serverName string) HTTP {
		return HTTP{
			TLS:         true,
			Host:        host,
			TLSSettings: tlsclient.TLSSettings{ServerName: serverName, RootCAs: ca.Certificate()},
		}
	}
	tests := []struct {
		name     string
		settings HTTP
		want     check.Result
	}{
		{"a valid certificate", secure("good.example", ""), checktest.Pass},
		{"the address is in the certificate", secure("", ""), checktest.Pass},
		{"a Host header with a port", secure("good.example:443", ""), checktest.Pass},
		{
			"a server name other than the Host header",
			HTTP{
				TLS:          true,
				Host:         "www.example.org",
				TLSSettings:  tlsclient.TLSSettings{ServerName: "good.example", RootCAs: ca.Certificate()},
				BodyContains: "www.example.org good.example",
			},
			checktest.Pass,
		},
		{
			"expired",
			secure("expired.example", ""),
			checktest.Fail(check.TLS, "certificate: x509: certificate has expired or is not yet valid: current time"),
		},
		{
			"not yet valid",
			secure("early.example", ""),
			checktest.Fail(check.TLS, "certificate: x509: certificate has expired or is not yet valid: current time"),
		},
		{
			"for another name",
			secure("wrong.example", ""),
			checktest.Fail(check.TLS, "certificate: x509: certificate is valid for other.example, not wrong.example"),
		},
		{
			"self-signed",
			secure("self.example", ""),
			checktest.Fail(check.TLS, "certificate: x509: certificate signed by unknown authority"),
		},
		{
			"an unknown authority",
			HTTP{TLS: true, Host: "good.example"},
			checktest.Fail(check.TLS, "certificate: x509: certificate signed by unknown authority"),
		},
		{
			"expired, without verification",
			HTTP{TLS: true, Host: "expired.example", TLSSettings: tlsclient.TLSSettings{InsecureSkipVerify: true}},
			checktest.Pass,
		},
		{"plain HTTP to a TLS port", HTTP{}, checktest.Fail(check.Status, "status 400, want 200-299")},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, tt.settings)
			checktest.LeavesNothing(t, func() {
				end := checktest.ExpectBut(t, ask(t, c, addr), tt.want)
				expect(t, "the result has an expiry", !end.IsZero(), tt.settings.TLS)
			})
		})
	}
}

func TestHTTPSHandshakeFailures(t *testing.T) {
	tests := []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{
			"stalls after the ClientHello",
			checktest.Hold,
			checktest.Fail(check.Timeout, "no answer within 400ms (connected)"),
		},
		{
			"closes after the ClientHello",
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.TLS, "TLS handshake: the server closed"),
		},
		{
			"resets after the ClientHello",
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected)"),
		},
		{
			"speaks HTTP",
			checktest.Answers("HTTP/1.1 400 Bad Request\r\n\r\n", checktest.Closes),
			checktest.Fail(check.TLS, "TLS handshake: first record does not look like a TLS handshake"),
		},
		{
			"sends an alert",
			checktest.Answers("\x15\x03\x01\x00\x02\x02\x28", checktest.Closes),
			checktest.Fail(check.TLS, "TLS handshake: remote error: handshake failure"),
		},
		{
			"sends an endless handshake",
			checktest.Greets("", checktest.Endless("\x16\x03\x03\x40\x00"+strings.Repeat("x", 1<<14))),
			checktest.Fail(check.TLS,
				"TLS handshake: handshake message of length 7895160 bytes exceeds maximum of 65536 bytes"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			c := newHTTP(t, HTTP{TLS: true})

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.Expect(t, got, tt.want)
		})
	}
}

var anyCertificate = HTTP{TLS: true, TLSSettings: tlsclient.TLSSettings{InsecureSkipVerify: true}}

// TestHTTPSWithoutClientCertificate has a server that requires a certificate. With TLS 1.3 it rejects the client only
// after its handshake.
func TestHTTPSWithoutClientCertificate(t *testing.T) {
	addr := checktest.ServeTLS(t, &tls.Config{ClientAuth: tls.RequireAnyClientCert}, func(c *tls.Conn) {
		c.Handshake()
		c.CloseWrite()
		checktest.Hold(c.NetConn().(*net.TCPConn))
	})

	got := ask(t, newHTTP(t, anyCertificate), addr)

	checktest.ExpectBut(t, got, checktest.Fail(check.TLS, "TLS: remote error: certificate required"))
}

func TestHTTPSStallAfterHandshake(t *testing.T) {
	ctx, expire := checktest.Deadline(t)
	addr := checktest.ServeTLS(t, &tls.Config{}, func(c *tls.Conn) {
		c.Read(make([]byte, 4096))
		expire()
		checktest.Hold(c.NetConn().(*net.TCPConn))
	})
	c := newHTTP(t, anyCertificate)
	checktest.LeavesNothing(t, func() {
		got := c.Check(ctx, check.Target{Addr: addr})

		checktest.ExpectBut(t, got,
			checktest.Fail(check.Timeout, "no answer in time (connected, TLS handshake done, request sent)"))
	})
}

func TestClientCertificatesWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	other := checktest.NewAuthority(t)
	dir := t.TempDir()
	now := time.Now()
	issue := func(a *checktest.Authority, name string) string {
		template := checktest.CertificateFor(name, now.Add(-time.Hour), now.Add(time.Hour))
		return a.Issue(t, dir, name, template, false)
	}
	server := issue(ca, "127.0.0.1")
	checktest.Write(t, filepath.Join(dir, "ca.crt"), ca.Certificate())
	addr := checktest.Nginx(t, fmt.Sprintf(`server {
		listen LISTEN ssl http2;
		ssl_certificate %s.crt;
		ssl_certificate_key %s.key;
		ssl_client_certificate %s;
		ssl_verify_client on;
		location / { return 200 "$ssl_client_s_dn $server_protocol"; }
	}`, server, server, filepath.Join(dir, "ca.crt")))
	read := func(path string) []byte {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	with := func(path string) tlsclient.TLSSettings {
		return tlsclient.TLSSettings{
			RootCAs:     ca.Certificate(),
			Certificate: read(path + ".crt"),
			Key:         read(path + ".key"),
		}
	}
	tests := []struct {
		name     string
		settings tlsclient.TLSSettings
		version  HTTPVersion
		want     check.Result
	}{
		{"the right one", with(issue(ca, "probe")), HTTP11, checktest.Pass},
		{"the right one over HTTP/2", with(issue(ca, "probe")), HTTP2, checktest.Pass},
		{
			"none",
			tlsclient.TLSSettings{RootCAs: ca.Certificate()},
			HTTP11,
			checktest.Fail(check.Status, "status 400, want 200-299"),
		},
		{
			"of another authority",
			with(issue(other, "stranger")),
			HTTP11,
			checktest.Fail(check.Status, "status 400, want 200-299"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHTTP(t, HTTP{TLS: true, TLSSettings: tt.settings, Version: tt.version, BodyContains: "CN=probe"})

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

func TestHTTPSCertificateExpiry(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	addr := checktest.NginxTLS(t, ca)
	for _, tt := range []struct {
		warn, fail time.Duration
		want       check.Result
	}{
		{10 * time.Minute, 0, checktest.Pass},
		{2 * time.Hour, 10 * time.Minute, checktest.Degraded(check.TLS, "certificate expires ")},
		{4 * time.Hour, 2 * time.Hour, checktest.Fail(check.TLS, "certificate expires ")},
	} {
		settings := ca.Named("good.example")
		settings.WarnBefore = tt.warn
		settings.FailBefore = tt.fail
		c := newHTTP(t, HTTP{TLS: true, TLSSettings: settings, Reuse: true})
		for range 2 { // the second time with a kept connection
			got := ask(t, c, addr)
			checktest.ExpectBut(t, got, tt.want)
		}
		c.Close()
	}
}
