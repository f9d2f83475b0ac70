package proxy

import (
	"encoding/hex"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestHeaders(t *testing.T) {
	addr := netip.MustParseAddrPort
	for _, tt := range []struct {
		header        Header
		client, local string
		want          string
	}{
		{HeaderV1, "192.0.2.7:1025", "10.0.0.1:80", "PROXY TCP4 192.0.2.7 10.0.0.1 1025 80\r\n"},
		{HeaderV1, "[2001:db8::7]:1025", "[2001:db8::1]:80", "PROXY TCP6 2001:db8::7 2001:db8::1 1025 80\r\n"},
		{HeaderV2, "192.0.2.7:1025", "10.0.0.1:80", unhex(t, "0d0a0d0a000d0a515549540a 21 11 000c c0000207 0a000001 0401 0050")},
		{HeaderV2, "[2001:db8::7]:1025", "[2001:db8::1]:80", unhex(t, "0d0a0d0a000d0a515549540a 21 21 0024 "+
			"20010db8000000000000000000000007 20010db8000000000000000000000001 0401 0050")},
	} {
		if got := string(tt.header.bytes(addr(tt.client), addr(tt.local))); got != tt.want {
			t.Errorf("%v from %s: got %q, want %q", tt.header, tt.client, got, tt.want)
		}
	}
}

func unhex(t *testing.T, text string) string {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// The header comes once, before the first byte of the client, also if another server refused before.
func TestServersGetTheHeader(t *testing.T) {
	l := startLabWith(t, ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("127.77.0.1:7030")), Scheduler: "fo"}, Options{Header: HeaderV1})
	closed, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: closed.Addr().(*net.TCPAddr).AddrPort(), Weight: 2})
	l.serve(1, func(c net.Conn) { io.Copy(c, c) })
	closed.Close() // Until now it has kept the other server from getting its port.
	c := l.dial()
	io.WriteString(c, "hello")
	c.CloseWrite()
	got, err := io.ReadAll(c)
	local := c.LocalAddr().(*net.TCPAddr).AddrPort()
	if want := string(HeaderV1.bytes(local, l.proxy.Addr(l.spec.ServiceKey))) + "hello"; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestAHeaderIsReadFromItsName(t *testing.T) {
	for name, want := range map[string]Header{"none": NoHeader, "v1": HeaderV1, "v2": HeaderV2} {
		var got Header
		err := got.UnmarshalText([]byte(name))
		if err != nil || got != want {
			t.Errorf("%s: got %v and the error %v, want %v", name, got, err, want)
		}
	}
}
