package checks

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestTLSWithNginx(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	addr := checktest.NginxTLS(t, ca)
	expiredUnverified := tlsclient.TLSSettings{ServerName: "expired.example", InsecureSkipVerify: true}
	day := 24 * time.Hour
	tests := []struct {
		name     string
		settings tlsclient.TLSSettings
		want     check.Result
		ends     time.Duration // from now
	}{
		{
			"a valid certificate, whose authority expires first",
			ca.Named("good.example"),
			checktest.Passing("TLS handshake done"),
			time.Hour,
		},
		{"the address is in the certificate", ca.Named(""), checktest.Pass, time.Hour},
		{
			"expired",
			ca.Named("expired.example"),
			checktest.Fail(check.TLS, "certificate: x509: certificate has expired"),
			-day,
		},
		{
			"not yet valid",
			ca.Named("early.example"),
			checktest.Fail(check.TLS, "certificate: x509: certificate has expired or is not yet valid"),
			2 * day,
		},
		{
			"for another name",
			ca.Named("wrong.example"),
			checktest.Fail(check.TLS,
				"certificate: x509: certificate is valid for other.example, not wrong.example; set server_name"),
			day,
		},
		{
			"self-signed",
			ca.Named("self.example"),
			checktest.Fail(check.TLS, "certificate: x509: certificate signed by unknown authority; the server may lack its intermediate"),
			day,
		},
		{
			"an unknown authority",
			tlsclient.TLSSettings{ServerName: "good.example"},
			checktest.Fail(check.TLS, "certificate: x509: certificate signed by unknown authority"),
			day,
		},
		{"expired, without verification", expiredUnverified, checktest.Pass, -day},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newHandshake(t, Handshake{TLSSettings: tt.settings})
			checktest.LeavesNothing(t, func() {
				end := checktest.ExpectBut(t, ask(t, c, addr), tt.want)
				if off := time.Until(end) - tt.ends; off < -time.Minute || off > time.Minute {
					t.Errorf("ends %v, want %v from now", end, tt.ends)
				}
			})
		})
	}
}

func TestCertificateExpiry(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	addr := checktest.NginxTLS(t, ca)
	hours := func(warn, fail int) Handshake {
		settings := ca.Named("good.example")
		settings.WarnBefore = time.Duration(warn) * time.Hour
		settings.FailBefore = time.Duration(fail) * time.Hour
		return Handshake{TLSSettings: settings}
	}
	degraded := check.Result{Outcome: check.Degraded, Cause: check.TLS, Reason: "certificate expires 20"}
	for _, tt := range []struct {
		name       string
		warn, fail int
		want       check.Result
	}{
		{"no limit", 0, 0, checktest.Pass},
		{"less than warn_before", 48, 0, degraded},
		{"less than fail_before", 72, 48, checktest.Fail(check.TLS, "certificate expires 20")},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := ask(t, newHandshake(t, hours(tt.warn, tt.fail)), addr)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

func TestTheRemainingLifetimeOfACertificateDecidesTheOutcome(t *testing.T) {
	client := tlsclient.NewClient(tlsclient.TLSSettings{
		WarnBefore: 14 * 24 * time.Hour,
		FailBefore: 2 * 24 * time.Hour,
	})
	for left, want := range map[time.Duration]check.Outcome{
		15 * 24 * time.Hour: check.Pass,
		13 * 24 * time.Hour: check.Degraded,
		3 * 24 * time.Hour:  check.Degraded,
		47 * time.Hour:      check.Fail,
		-time.Hour:          check.Fail,
	} {
		r := check.Start(t.Context())
		r.AddStep("TLS handshake done")
		got := r.Result(client.JudgeExpiry(r, time.Now().Add(left)))
		if got.Outcome != want || got.Expires.IsZero() {
			t.Errorf("%v before the end: %+v, want %v", left, got, want)
		}
	}
}

func TestTLSVersionsAndProtocols(t *testing.T) {
	offering := func(protocols ...string) tlsclient.TLSSettings {
		return tlsclient.TLSSettings{InsecureSkipVerify: true, ALPN: protocols}
	}
	atLeast := func(version uint16) tlsclient.TLSSettings {
		return tlsclient.TLSSettings{InsecureSkipVerify: true, MinVersion: version}
	}
	old := &tls.Config{MaxVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	none := &tls.Config{}
	tests := []struct {
		name     string
		server   *tls.Config
		settings tlsclient.TLSSettings
		want     check.Result
	}{
		{"a common protocol", old, offering("imap", "h2"), checktest.Pass},
		{
			"no common protocol",
			old,
			offering("imap"),
			checktest.Fail(check.TLS, "TLS handshake: remote error: no application protocol"),
		},
		{
			"a server without ALPN",
			none,
			offering("h2"),
			checktest.Fail(check.TLS, `ALPN: the server chose none of ["h2"]`),
		},
		{
			"a server with an old version",
			old,
			atLeast(tls.VersionTLS13),
			checktest.Fail(check.TLS, "TLS handshake: remote error: protocol version not supported"),
		},
		{"an old version that is accepted", old, atLeast(tls.VersionTLS10), checktest.Pass},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.ServeTLS(t, tt.server.Clone(), func(c *tls.Conn) {
				c.Handshake()
				checktest.Hold(c.NetConn().(*net.TCPConn))
			})

			got := ask(t, newHandshake(t, Handshake{TLSSettings: tt.settings}), addr)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

// TestTLSClientCertificate has servers that require a certificate. With TLS 1.3 they reject the client only after its
// handshake.
func TestTLSClientCertificate(t *testing.T) {
	ours := checktest.NewAuthority(t)
	others := checktest.NewAuthority(t)
	accepted := x509.NewCertPool()
	accepted.AddCert(ours.Cert)
	for _, tt := range []struct {
		name     string
		version  uint16
		settings tlsclient.TLSSettings
		want     check.Result
	}{
		{
			"the right one, TLS 1.3",
			tls.VersionTLS13,
			ours.Own(t, unverified),
			checktest.Passing("client certificate accepted"),
		},
		{"the right one, TLS 1.2", tls.VersionTLS12, ours.Own(t, unverified), checktest.Passing("TLS handshake done")},
		{
			"none, TLS 1.3",
			tls.VersionTLS13,
			unverified,
			checktest.Fail(check.TLS, "TLS: remote error: certificate required"),
		},
		{"none, TLS 1.2", tls.VersionTLS12, unverified, checktest.Fail(check.TLS, "TLS handshake: remote error: ")},
		{
			"of another authority, TLS 1.3",
			tls.VersionTLS13,
			others.Own(t, unverified),
			checktest.Fail(check.TLS, "TLS: remote error: unknown certificate authority"),
		},
		{
			"of another authority, TLS 1.2",
			tls.VersionTLS12,
			others.Own(t, unverified),
			checktest.Fail(check.TLS, "TLS handshake: remote error: "),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			config := &tls.Config{
				ClientAuth: tls.RequireAndVerifyClientCert,
				ClientCAs:  accepted,
				MaxVersion: tt.version,
			}
			addr := checktest.ServeTLS(t, config, func(c *tls.Conn) {
				c.Handshake()
				io.Copy(io.Discard, c)
				c.CloseWrite()
				checktest.Hold(c.NetConn().(*net.TCPConn))
			})
			c := newHandshake(t, Handshake{TLSSettings: tt.settings})

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

func TestTLSHandshakeFailures(t *testing.T) {
	for _, tt := range []struct {
		name   string
		server func(*net.TCPConn)
		want   check.Result
	}{
		{"stalls", checktest.Hold, checktest.Fail(check.Timeout, "no answer within 400ms (connected)")},
		{
			"stalls within its first record",
			checktest.Answers("\x16\x03\x03\x40\x00\x02", checktest.Hold),
			checktest.Fail(check.Timeout, "no answer within 400ms (connected)"),
		},
		{
			"closes",
			checktest.Answers("", checktest.Closes),
			checktest.Fail(check.TLS, "TLS handshake: the server closed"),
		},
		{
			"resets",
			checktest.Answers("", checktest.Reset),
			checktest.Fail(check.Refused, "connection reset by peer (connected)"),
		},
		{
			"is a plain text server",
			checktest.Greets("220 mail ESMTP\r\n", checktest.Hold),
			checktest.Fail(check.TLS, "TLS handshake: first record does not look like a TLS handshake"),
		},
		{
			"sends an endless record",
			checktest.Endless("\x16\x03\x03\x40\x00" + strings.Repeat("x", 1<<14)),
			checktest.Fail(check.TLS, "TLS handshake: "),
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			addr := checktest.Serve(t, tt.server)
			c := newHandshake(t, Handshake{})

			got := askWithoutLeaks(t, c, addr, tt.want)

			checktest.ExpectBut(t, got, tt.want)
		})
	}
}

func TestTLSToAClosedPort(t *testing.T) {
	got := ask(t, newHandshake(t, Handshake{}), servertest.Port(t))

	checktest.Expect(t, got, checktest.Fail(check.Refused, "connection refused"))
}

func TestStepsOverTLS(t *testing.T) {
	ctx, expire := checktest.Deadline(t)
	addr := checktest.ServeTLS(t, &tls.Config{}, func(c *tls.Conn) {
		io.WriteString(c, "* OK ready\r\n")
		if _, err := io.ReadFull(c, make([]byte, len("NOOP"))); err == nil {
			expire()
		}
		io.Copy(io.Discard, c)
	})
	settings := Handshake{TLSSettings: unverified}
	settings.Steps = stepsOf(t, "* OK")

	got := ask(t, newHandshake(t, settings), addr)
	checktest.ExpectBut(t, got, checktest.Passing("answer as expected"))

	settings.Steps = stepsOf(t, "* OK", ">NOOP\r\n", "done")

	got = newHandshake(t, settings).Check(ctx, check.Target{Addr: addr})
	checktest.ExpectBut(t, got,
		checktest.Fail(check.Timeout, "no answer in time (connected, TLS handshake done, step 2 of 3 done"))
}

func TestTLSWithProxyHeader(t *testing.T) {
	servertest.Installed(t, "nginx")
	ca := checktest.NewAuthority(t)
	template := checktest.CertificateFor("127.0.0.1", time.Now(), time.Now().Add(time.Hour))
	path := ca.Issue(t, t.TempDir(), "site", template, false)
	addr := checktest.Nginx(t, fmt.Sprintf(`server {
		listen LISTEN ssl proxy_protocol;
		ssl_certificate %[1]s.crt;
		ssl_certificate_key %[1]s.key;
	}`, path))
	for _, version := range []connect.ProxyProtocol{connect.ProxyV1, connect.ProxyV2} {
		c := newHandshake(t, Handshake{TLSSettings: ca.Named(""), Proxy: version})

		got := ask(t, c, addr)

		checktest.ExpectBut(t, got, checktest.Pass)
	}
	without := ask(t, newHandshake(t, Handshake{TLSSettings: ca.Named("")}), addr)
	if without.Outcome != check.Fail || !without.Expires.IsZero() {
		t.Errorf("without a header: got %+v, want a fail before any certificate", without)
	}
}

func TestTLSMistakes(t *testing.T) {
	ca := checktest.NewAuthority(t)
	own := ca.Own(t, tlsclient.TLSSettings{})
	for _, tt := range []struct {
		want     string // the beginning
		settings Handshake
	}{
		{"interface ", Handshake{Route: connect.Route{Interface: strings.Repeat("x", 16)}}},
		{
			"source ",
			Handshake{Route: connect.Route{Addr: netip.MustParseAddr("::1"), Source: netip.MustParseAddr("127.0.0.1")}},
		},
		{"server_name ", Handshake{TLSSettings: tlsclient.TLSSettings{ServerName: "a b"}}},
		{"roots: want PEM", Handshake{TLSSettings: tlsclient.TLSSettings{RootCAs: []byte("x")}}},
		{"roots: want PEM", Handshake{TLSSettings: tlsclient.TLSSettings{RootCAs: []byte(" ")}}},
		{"roots: want PEM", Handshake{TLSSettings: tlsclient.TLSSettings{RootCAs: own.Key}}},
		{
			"roots: x509: ",
			Handshake{TLSSettings: tlsclient.TLSSettings{RootCAs: checktest.CertificatePEM([]byte("x"))}},
		},
		{"key: ", Handshake{TLSSettings: tlsclient.TLSSettings{Certificate: own.Certificate}}},
		{"certificate: ", Handshake{TLSSettings: tlsclient.TLSSettings{Key: own.Key}}},
		{
			"certificate: tls: ",
			Handshake{TLSSettings: tlsclient.TLSSettings{Certificate: ca.Certificate(), Key: own.Key}},
		},
		{"alpn ", Handshake{TLSSettings: tlsclient.TLSSettings{ALPN: []string{""}}}},
		{"min_version ", Handshake{TLSSettings: tlsclient.TLSSettings{MinVersion: 1}}},
		{"warn_before ", Handshake{TLSSettings: tlsclient.TLSSettings{WarnBefore: 1, FailBefore: 1}}},
		{"fail_before ", Handshake{TLSSettings: tlsclient.TLSSettings{FailBefore: -1}}},
		{"proxy_protocol ", Handshake{Proxy: "v3"}},
	} {
		_, err := NewHandshake(tt.settings)

		expectOneMistake(t, err, tt.want)
	}
}

func TestTLSIdentity(t *testing.T) {
	imap := tlsclient.TLSSettings{
		ServerName:         "a.example",
		InsecureSkipVerify: true,
		ALPN:               []string{"imap"},
		MinVersion:         tls.VersionTLS13,
		WarnBefore:         336 * time.Hour,
		FailBefore:         24 * time.Hour,
	}
	for _, tt := range []struct {
		settings Handshake
		want     string
	}{
		{Handshake{}, "tls"},
		{
			Handshake{Route: connect.Route{Port: 993}, TLSSettings: imap},
			`tls port=993 server_name=a.example verify=false alpn=imap min_version="TLS 1.3" ` +
				`warn_before=336h0m0s fail_before=24h0m0s`,
		},
		{
			Handshake{Proxy: connect.ProxyV2, Steps: []Step{{Expect: []byte("OK")}}},
			"tls proxy_protocol=v2 step expect=OK",
		},
	} {
		expect(t, "identity", newHandshake(t, tt.settings).String(), tt.want)
	}
}

func TestTLSIdentityHidesTheKey(t *testing.T) {
	own := checktest.NewAuthority(t).Own(t, tlsclient.TLSSettings{})

	got := newHandshake(t, Handshake{TLSSettings: own}).String()

	if strings.Contains(got, "BEGIN") || !strings.Contains(got, " key=hidden:") {
		t.Errorf("got %s, want the key hidden", got)
	}
}
