package checks

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/checks/httpcheck"
	"luavs/checks/tlsclient"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// selfSigned writes cert.pem and key.pem to the directory of s. The options are those of openssl-req(1).
func selfSigned(t *testing.T, s *servertest.Server, options string) {
	t.Helper()
	const request = "/usr/bin/openssl req -x509 -nodes -subj /CN=box -keyout key.pem -out cert.pem "
	output, err := s.Command("openssl", request+options).CombinedOutput()
	if err != nil {
		t.Fatalf("creating a certificate: %v\n%s", err, output)
	}
}

// startOpenSSL runs a web server with the certificate that [selfSigned] has written for owner.
func startOpenSSL(t *testing.T, owner *servertest.Server, options string) netip.AddrPort {
	t.Helper()
	s := servertest.New(t, servertest.Nobody)
	command := fmt.Sprintf("/usr/bin/openssl s_server -www -accept ADDR -cert %s -key %s %s",
		owner.Path("cert.pem"), owner.Path("key.pem"), options)
	s.Start("openssl", command, s.Listening)
	return s.Addr
}

func TestOddCertificates(t *testing.T) {
	servertest.Installed(t, "openssl")
	for options, verified := range map[string]check.Outcome{
		"-newkey rsa:1024 -set_serial -5": check.Pass,
		"-newkey rsa:768":                 check.Fail,
	} {
		t.Run(options, func(t *testing.T) {
			s := servertest.New(t, servertest.Nobody)
			selfSigned(t, s, options+" -addext subjectAltName=DNS:box")
			addr := startOpenSSL(t, s, "-cipher ALL:@SECLEVEL=0")
			roots := tlsclient.Files{RootCAs: s.Path("cert.pem")}
			for _, tt := range []struct {
				settings tlsclient.TLSSettings
				want     check.Outcome
			}{
				{unverified, check.Pass},
				{tlsclient.TLSSettings{Files: roots, ServerName: "box"}, verified},
				{tlsclient.TLSSettings{Files: roots, SkipName: true}, verified},
			} {
				c := newHTTP(t, httpcheck.HTTP{TLS: true, TLSSettings: tt.settings})
				got := ask(t, c, addr)
				if got.Outcome != tt.want {
					t.Errorf("%v: got %+v, want %v", c, got, tt.want)
				}
			}
		})
	}
}

func TestServerMayRenegotiate(t *testing.T) {
	servertest.Installed(t, "openssl")
	s := servertest.New(t, servertest.Nobody)
	selfSigned(t, s, "-newkey rsa:2048")
	server := exec.CommandContext(t.Context(), "/usr/bin/openssl", "s_server", "-tls1_2", "-state", "-accept",
		s.Addr.String(),
		"-cert", s.Path("cert.pem"), "-key", s.Path("key.pem"))
	input, _ := server.StdinPipe()
	output, _ := server.StdoutPipe()
	server.Stderr = server.Stdout
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	lines := bufio.NewScanner(output)
	await := func(text string) {
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
	}
	await("ACCEPT")
	go func() {
		await("GET /")
		io.WriteString(input, "r\n") // the command to renegotiate
		await("write finished")
		io.WriteString(input, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	}()
	c := newHTTP(t, httpcheck.HTTP{TLS: true, TLSSettings: unverified})

	got := ask(t, c, s.Addr)

	checktest.ExpectBut(t, got, checktest.Pass)
}

// TestOldTLSServers has servers that support only obsolete versions and ciphers.
func TestOldTLSServers(t *testing.T) {
	servertest.Installed(t, "openssl")
	s := servertest.New(t, servertest.Nobody)
	selfSigned(t, s, "-newkey rsa:2048")
	settings := unverified
	for _, tt := range []struct {
		name, options string
		version       uint16
	}{
		{"RSA key exchange", "-tls1_2 -cipher AES128-GCM-SHA256", 0},
		{"RSA key exchange and CBC", "-tls1_2 -cipher AES256-SHA", 0},
		{"TLS 1.0", "-tls1 -cipher AES128-SHA:@SECLEVEL=0", tls.VersionTLS10},
	} {
		t.Run(tt.name, func(t *testing.T) {
			addr := startOpenSSL(t, s, tt.options)
			settings.MinVersion = tt.version
			c := newHTTP(t, httpcheck.HTTP{TLS: true, TLSSettings: settings})

			got := ask(t, c, addr)
			checktest.ExpectBut(t, got, checktest.Pass)
		})
	}

	// Debian's OpenSSL has no 3DES any more.
	t.Run("3DES", func(t *testing.T) {
		pair, err := tls.LoadX509KeyPair(s.Path("cert.pem"), s.Path("key.pem"))
		if err != nil {
			t.Fatal(err)
		}
		config := &tls.Config{
			Certificates: []tls.Certificate{pair},
			MaxVersion:   tls.VersionTLS12,
			CipherSuites: []uint16{tls.TLS_RSA_WITH_3DES_EDE_CBC_SHA},
		}
		addr := checktest.Serve(t, func(c *net.TCPConn) {
			tls.Server(c, config).Handshake()
			checktest.Hold(c)
		})
		c := newHandshake(t, Handshake{TLSSettings: unverified})

		got := ask(t, c, addr)
		checktest.ExpectBut(t, got, checktest.Pass)
	})
}
