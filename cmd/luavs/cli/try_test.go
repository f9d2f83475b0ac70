package cli

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

func TestVerboseTryShowsTheExchangeWithoutSecrets(t *testing.T) {
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "session=TopSecret")
		w.Header().Set("Location", "https://www.example.org/health?token=TopSecret")
		http.Error(w, "the database is away", http.StatusServiceUnavailable)
	})
	plain, secure := httptest.NewServer(page), httptest.NewUnstartedServer(page)
	secure.EnableHTTP2 = true
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	lines := checktest.Serve(t, func(c *net.TCPConn) {
		bufio.NewReader(c).ReadString('\n')
		io.WriteString(c, "-DENIED log in first\r\n")
	})
	unfinished := checktest.Serve(t, checktest.Answers("HTTP/1.1 503 Busy\r\nContent-Length: 99\r\n\r\nthe beginning", checktest.Hold))
	datagrams := servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, _ []byte) { s.WriteToUDPAddrPort([]byte("-DENIED"), from) })

	const (
		request  = `path = "/health?token=TopSecret", bearer = "TopSecret", headers = { ["X-Key"] = "TopSecret" }`
		httpText = `(?s)> GET /health\?token=hidden:.*> Authorization: hidden:.*< HTTP/\S+ 503.*< Set-Cookie: hidden:.*< the database is away\n`
		send     = `"AUTH TopSecret\r\n"`
		rawText  = `\* connecting to 127.0.0.1:\d+\n> AUTH hidden:\w+ \(redacted here, .*\)\n< -DENIED`
	)
	inLua := func(code string) string {
		return `check.lua { timeout = "1m", function(rs) ` + code + ` return true end }`
	}
	for _, tt := range []struct {
		check  string
		server fmt.Stringer
		want   string
	}{
		{`check.http { timeout = "1m", ` + request + ` }`, plain.Listener.Addr(), httpText},
		{`check.https { timeout = "1m", verify = false, version = "2", ` + request + ` }`, secure.Listener.Addr(), `\* TLS 1.3.*\n` + httpText},
		{`check.http { timeout = "1m" }`, unfinished, `< the beginning\n.*: status 503`},
		{inLua(`http.get("http://" .. rs.addr .. "/health?token=TopSecret", { bearer = "TopSecret" })`), plain.Listener.Addr(), httpText},
		{`check.tcp { timeout = "1m", expect = "+OK", send = ` + send + ` }`, lines, rawText},
		{`check.tls { timeout = "1m", verify = false, expect = "+OK", send = "GET TopSecret\r\n\r\n" }`, secure.Listener.Addr(), `> GET hidden:\w+ \(redacted here, .*\)\n< HTTP/1.1 400`},
		{`check.agent { timeout = "1m", port = ` + fmt.Sprint(lines.Port()) + `, send = ` + send + ` }`, lines, rawText},
		{`check.redis { timeout = "1m", password = "TopSecret" }`, lines, `> hidden:\w+ \(redacted here, .*\)\n< -DENIED`},
		{`check.udp { timeout = "1m", expect = "+OK", send = ` + send + ` }`, datagrams, rawText},
		{inLua(`local s = udp.connect(rs.addr) s:send(` + send + `) s:receive()`), datagrams, rawText},
	} {
		var quiet, verbose strings.Builder
		Main([]string{"try", tt.check, tt.server.String()}, Env{Out: &quiet, Err: &quiet})
		Main([]string{"try", "--verbose", tt.check, tt.server.String()}, Env{Out: &verbose, Err: &verbose})
		if got := verbose.String(); !regexp.MustCompile(tt.want).MatchString(got) || strings.Contains(got, "TopSecret") {
			t.Errorf("%s: want %s in\n%s", tt.check, tt.want, got)
		}
		if strings.Count(quiet.String(), "\n") != 1 {
			t.Errorf("%s: without --verbose, it prints\n%s", tt.check, &quiet)
		}
	}
}
