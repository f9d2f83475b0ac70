package stdlib_test

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
	"luavs/luaapi/bind/settings"
)

func TestTLS(t *testing.T) {
	cert, key := luatest.Certificate(t)
	_, echo, _ := tlsServers(t, cert, key)
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(cert))
	strict := luatest.Listener(t, func(c net.Conn) {
		s := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: trusted, NextProtos: []string{"x"}})
		io.Copy(s, s)
	})
	file := filepath.Join(t.TempDir(), "cert.pem")
	if err := os.WriteFile(file, []byte(cert), 0o600); err != nil {
		t.Fatal(err)
	}
	known := func(b *luatest.Bench) {
		for name, value := range map[string]string{"echo": echo, "strict": strict, "cert": cert, "key": key, "file": file, "plain": luatest.TextServer(t, "220 no TLS here\r\n")} {
			b.Set(name, value)
		}
	}
	const good = `local trust = { server_name = "mail.example.org", roots = cert } `
	luatest.Run(t, known, []luatest.Case{
		{Name: "a conversation", Script: good + `local c = tls.connect(echo, trust) c:send("hello\n") print(c:receive("line"), tostring(c):match("^connection to 127"))`, Want: "hello\tconnection to 127"},
		{Name: "roots in a file", Script: `print(tls.connect(echo, { server_name = "mail.example.org", roots = file }) ~= nil)`, Want: "true"},
		{Name: "a certificate that nobody signed", Script: `print((select(3, tls.connect(echo))))`, Want: "tls"},
		{Name: "a closed port", Script: `print((select(3, tls.connect("127.0.0.1:1"))))`, Want: "refused"},
		{Name: "a certificate of ours", Script: good + `trust.certificate, trust.key, trust.alpn = cert, key, "x" local c = tls.connect(strict, trust) c:send("hello\n") print(c:receive("line"))`, Want: "hello"},
		{Name: "none of ours", Script: good + `local c = tls.connect(strict, trust) print((c:receive(1)))`, Want: "nil"},
		{Name: "a key without its certificate", Script: `tls.connect(echo, { key = key })`, Err: `tls.connect: field "certificate": the key needs its certificate`},
		{Name: "an old version", Script: `tls.connect(echo, { min_version = "1.4" })`, Err: `field "min_version": want "1.0", "1.1", "1.2" or "1.3"`},
		{Name: "inspect", Script: good + `local c = tls.inspect(echo, trust)
			print(c.valid, c.problem, c.names[1], c.serial, #c.sha256, c.version, c.days_left > 0 and c.days_left < 1, c.not_after - c.not_before, c.subject == c.issuer, #c.alpn)`,
			Want: "true\tnil\tmail.example.org\t01\t64\t1.3\ttrue\t7200\ttrue\t0"},
		{Name: "inspect what is not good", Script: `local c = tls.inspect(echo) print(c.valid, c.problem:match("^x509: "), c.names[1])`, Want: "false\tx509: \tmail.example.org"},
		{Name: "inspect a server that wants more", Script: `local c = tls.inspect(strict, { alpn = { "x" } }) print(c.names[1], c.alpn)`, Want: "mail.example.org\tx"},
		{Name: "inspect no TLS", Script: `print((select(3, tls.inspect(plain))))`, Want: "tls"},
		{Name: "inspect takes any", Script: `tls.inspect(echo, { verify = false })`, Err: `field "verify": tls.inspect accepts any certificate, and reports in valid and problem whether it is good`},
		{Name: "no port", Script: `tls.inspect("10.0.0.1")`, Err: `tls.inspect: argument 1: want an address such as "10.0.0.1:25"`},
	})
}

func TestPEMFilesAreBounded(t *testing.T) {
	big := filepath.Join(t.TempDir(), "big.pem")
	if err := os.WriteFile(big, []byte(strings.Repeat("x", settings.MaxPEM+1)), 0o600); err != nil {
		t.Fatal(err)
	}
	b := luatest.New(t)
	b.Set("big", big)
	if _, err := b.Run(t, t.Context(), `tls.connect("127.0.0.1:1", { roots = big })`); err == nil || !strings.Contains(err.Error(), "larger than 1048576 bytes") {
		t.Errorf("error %v", err)
	}
}
