package proxy

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestDisconnectResetsOnlyTheClientsOfItsIP(t *testing.T) {
	vip := netip.MustParseAddrPort("127.77.0.1:7301")
	own := netip.MustParseAddrPort("127.77.0.2:7301")
	spec := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, vip), Scheduler: "rr"}
	l := startLabWith(t, spec, Options{ListenAt: netip.IPv4Unspecified()})
	ends := make(chan error, 3)
	l.serve(1, func(c net.Conn) {
		_, err := io.Copy(struct{ io.Writer }{c}, struct{ io.Reader }{c})
		ends <- err
	})
	lost, kept := dialEcho(t, vip), dialEcho(t, own)
	defer lost.Close()

	l.proxy.Disconnect(vip.Addr())

	if err := <-ends; !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the server's connection ended with %v, want a reset", err)
	}
	expectEcho(t, kept)
	dialEcho(t, vip) // the IP has returned
}

func TestDisconnectResetsClientsThatWereNotAcceptedYet(t *testing.T) {
	r := newRig(t)
	l := r.service.firstListener()
	r.listen(l)
	var clients []*net.TCPConn
	for range 3 * acceptsAtOnce {
		clients = append(clients, r.dial())
	}

	r.noteLost(l.addr.Addr())
	r.start()

	for i, c := range clients {
		_, err := c.Read(make([]byte, 1))
		if !errors.Is(err, syscall.ECONNRESET) {
			t.Fatalf("client %d got %v, want a reset", i, err)
		}
	}
}

func TestDisconnectEndsFlows(t *testing.T) {
	l := newDatagramLab(t, "127.77.0.1:7302", false)
	l.answerDatagrams("a")
	l.exchange(l.client(), "1")

	l.proxy.Disconnect(l.spec.Addr.Addr())

	l.await("no flow", func(e ipvs.Entry) bool { return e.Destinations[0].Active == 0 })
}

// dialEcho returns a connection that has reached a server which repeats what it gets.
func dialEcho(t *testing.T, addr netip.AddrPort) net.Conn {
	t.Helper()
	c, err := net.DialTimeout("tcp", addr.String(), servertest.Patience)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	expectEcho(t, c)
	return c
}

func expectEcho(t *testing.T, c net.Conn) {
	t.Helper()
	_, writing := io.WriteString(c, "x")
	_, reading := io.ReadFull(c, make([]byte, 1))
	if err := errors.Join(writing, reading); err != nil {
		t.Fatalf("the connection to %v: %v", c.RemoteAddr(), err)
	}
}
