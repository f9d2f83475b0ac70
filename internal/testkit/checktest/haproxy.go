package checktest

import (
	"net/netip"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Haproxy runs a real HTTP server that requires a PROXY header on each connection.
func Haproxy(t testing.TB) netip.AddrPort {
	t.Helper()
	s := servertest.New(t, servertest.Nobody)
	s.Write("haproxy.cfg", `
defaults
  mode http
  timeout client 10s
frontend web
  bind ADDR accept-proxy
  http-request return status 200 content-type text/plain string ready
`)
	s.Start("haproxy", "/usr/sbin/haproxy -db -f DIR/haproxy.cfg", s.Listening)
	return s.Addr
}
