package stdlib_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"testing"

	"luavs/internal/testkit/luatest"
)

// tlsServers starts three servers that return what they receive over TLS: one starts TLS
// after the line STARTTLS, one immediately, and one sends plain text before the handshake.
func tlsServers(t *testing.T, cert, key string) (upgrade, implicit, eager string) {
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	if err != nil {
		t.Fatal(err)
	}
	secure := func(c net.Conn) {
		s := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{pair}})
		io.Copy(s, s)
	}
	upgrade = luatest.Listener(t, func(c net.Conn) {
		line, err := bufio.NewReaderSize(c, 16).ReadString('\n')
		if err == nil && line == "STARTTLS\n" {
			io.WriteString(c, "go\n")
			secure(c)
		}
	})
	implicit = luatest.Listener(t, secure)
	eager = luatest.Listener(t, func(c net.Conn) {
		io.WriteString(c, "go\nforged\n")
		secure(c)
	})
	return upgrade, implicit, eager
}

func TestStartTLS(t *testing.T) {
	cert, key := luatest.Certificate(t)
	upgrade, implicit, eager := tlsServers(t, cert, key)
	mute, plain := luatest.Listener(t, func(c net.Conn) { io.Copy(io.Discard, c) }), luatest.TextServer(t, "220 no TLS here, sorry\r\n")
	trust := fmt.Sprintf("{ server_name = 'mail.example.org', roots = [[%s]] }", cert)
	luatest.Run(t, func(b *luatest.Bench) {
		for name, addr := range map[string]string{"upgrade": upgrade, "implicit": implicit, "eager": eager, "mute": mute, "plain": plain} {
			b.Set(name, addr)
		}
	}, []luatest.Case{
		{Name: "from the first byte", Script: `local c = tcp.connect(implicit) print(c:starttls(` + trust + `)) c:send("hello\n") print(c:receive("line"))`, Want: "true\nhello"},
		{Name: "in the middle", Script: `local c = tcp.connect(upgrade) c:send("STARTTLS\n") print(c:receive("line"), c:starttls(` + trust + `)) c:send("hello\n") print(c:expect("lo"), c:receive(1) == "\n")`,
			Want: "go\ttrue\nhello\ttrue"},
		{Name: "without a look at the certificate", Script: `print(tcp.connect(implicit):starttls { verify = false })`, Want: "true"},
		{Name: "a certificate that nobody signed", Script: `local ok, why, cause = tcp.connect(implicit):starttls() print(ok, why:match("^certificate"), cause)`, Want: "nil\tcertificate\ttls"},
		{Name: "another name", Script: `local ok, why, cause = tcp.connect(implicit):starttls { server_name = "www.example.org", roots = [[` + cert + `]] } print(why:match("not www.example.org"), cause)`,
			Want: "not www.example.org\ttls"},
		{Name: "a server without TLS", Script: `local ok, why, cause = tcp.connect(plain):starttls() print(why:match("^TLS handshake"), cause)`, Want: "TLS handshake\ttls"},
		{Name: "a server that is silent", Script: `print(tcp.connect(mute):starttls { timeout = "50ms" })`, Want: "nil\tno TLS handshake within 50ms\ttimeout"},
		{Name: "after a handshake that failed nothing can be said", Script: `local c = tcp.connect(plain) c:starttls() print((c:receive("line")))`, Want: "nil"},
		{Name: "after a rejected certificate nothing is sent in plain text", Script: `local c = tcp.connect(implicit) c:starttls() print(c:send("PASS secret\n"))`,
			Want: "nil\tthe connection is closed\tlocal"},
		{Name: "what came before the handshake is not taken for protected", Script: `local c = tcp.connect(eager) c:receive("line") print(c:starttls { verify = false })`,
			Want: "nil\t7 bytes received before the TLS handshake\tprotocol"},
		{Name: "twice", Script: `local c = tcp.connect(implicit) c:starttls { verify = false } c:starttls()`, Err: "connection:starttls: the connection already uses TLS"},
		{Name: "roots that are none", Script: `tcp.connect(implicit):starttls { roots = "x" }`, Err: `field "roots": want PEM blocks of CERTIFICATE, or the absolute path of a file with them`},
		{Name: "an unknown option", Script: `tcp.connect(implicit):starttls { server = "x" }`, Err: `unknown field "server"`},
	})
}
