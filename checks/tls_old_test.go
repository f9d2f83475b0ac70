package checks

import (
	"crypto/tls"
	"net"
	"testing"

	"luavs/checks/checktest"
	"luavs/checks/httpcheck"
	"luavs/checks/servertest"
	"luavs/checks/tlsclient"
)

// TestOldTLSServers asks servers that speak only what new ones have given up.
func TestOldTLSServers(t *testing.T) {
	servertest.Installed(t, "openssl")
	s := servertest.New(t, servertest.Nobody)
	request := s.Command("openssl", "/usr/bin/openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=old.example -keyout key.pem -out cert.pem")
	if out, err := request.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	set := tlsclient.TLSSettings{InsecureSkipVerify: true}
	for _, tt := range []struct {
		name, options string
		version       uint16
	}{
		{"RSA key exchange", "-tls1_2 -cipher AES128-GCM-SHA256", 0},
		{"RSA key exchange and CBC", "-tls1_2 -cipher AES256-SHA", 0},
		{"TLS 1.0", "-tls1 -cipher AES128-SHA:@SECLEVEL=0", tls.VersionTLS10},
	} {
		t.Run(tt.name, func(t *testing.T) {
			old := servertest.New(t, servertest.Nobody)
			old.Start("openssl", "/usr/bin/openssl s_server -www -accept ADDR -cert "+s.Path("cert.pem")+" -key "+s.Path("key.pem")+" "+tt.options, old.Listening)
			set.MinVersion = tt.version
			c := checktest.Made(t, httpcheck.NewHTTP, httpcheck.HTTP{TLS: true, TLSSettings: set})
			checktest.ExpectBut(t, checktest.Ask(t, c, old.Addr, checktest.Long), checktest.Pass)
		})
	}

	// Debian's OpenSSL has no 3DES any more.
	t.Run("3DES", func(t *testing.T) {
		pair, err := tls.LoadX509KeyPair(s.Path("cert.pem"), s.Path("key.pem"))
		if err != nil {
			t.Fatal(err)
		}
		config := &tls.Config{Certificates: []tls.Certificate{pair}, MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_RSA_WITH_3DES_EDE_CBC_SHA}}
		addr := checktest.Serve(t, func(c *net.TCPConn) {
			tls.Server(c, config).Handshake()
			checktest.Hold(c)
		})
		c := newHandshake(t, Handshake{TLSSettings: tlsclient.TLSSettings{InsecureSkipVerify: true}})
		checktest.ExpectBut(t, checktest.Ask(t, c, addr, checktest.Long), checktest.Pass)
	})
}
