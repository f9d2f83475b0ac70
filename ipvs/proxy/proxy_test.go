package proxy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

func TestSharesOfSchedulers(t *testing.T) {
	for scheduler, want := range map[string]string{
		"rr": "a b a b a b", "wrr": "a b a a b a", "wlc": "a b a a b a", "lc": "a b a b a b", "fo": "a a a a a a",
	} {
		t.Run(scheduler, func(t *testing.T) {
			l := newLab(t, scheduler, "127.77.0.1:7001")
			l.serve(2, named("a"))
			l.serve(1, named("b"))
			var got []string
			for i := range 6 {
				got = append(got, l.ask())
				l.await("ended", func(e ipvs.Entry) bool {
					return e.Destinations[0].Inactive+e.Destinations[1].Inactive == uint32(i+1)
				})
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestIPv6(t *testing.T) {
	l := newLab(t, "rr", "[2001:db8::1]:7002")
	l.serve(1, named("a"))
	if got := l.ask(); got != "a" {
		t.Errorf("got %q", got)
	}
	if got := l.proxy.Addr(l.spec.ServiceKey).String(); got != "[::1]:7002" {
		t.Errorf("serves at %s", got)
	}
}

// Weight 0 keeps connections; deletion resets them.
func TestDrainAndDeletion(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7003")
	echo := func(c net.Conn) { io.Copy(c, c) }
	d := l.serve(1, echo)
	c := l.dial()
	say := func() error {
		_, err := io.WriteString(c, "x")
		_, reading := io.ReadFull(c, make([]byte, 1))
		return errors.Join(err, reading)
	}
	if err := say(); err != nil {
		t.Fatal(err)
	}
	d.Weight = 0
	l.set(ipvs.SetDestination, d)
	if err := say(); err != nil {
		t.Errorf("a connection to a draining server: %v", err)
	}
	if got := l.ask(); got != "reset" {
		t.Errorf("a new connection got %q", got)
	}
	if e := l.entry(); e.Destinations[0].Active != 1 {
		t.Errorf("got %+v", e)
	}
	l.set(ipvs.DelDestination, d)
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("after the deletion: %v", err)
	}
}

func TestServersThatRefuse(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7004")
	ln, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.set(ipvs.AddDestination, ipvs.Destination{Addr: ln.Addr().(*net.TCPAddr).AddrPort(), Weight: 9})
	ln.Close()
	l.serve(1, named("a"))
	if got := l.answers(6); got != "a a a a a a" {
		t.Errorf("got %s", got)
	}
}

func TestThresholdsAndPersistence(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7005")
	a := l.serve(1, named("a"))
	l.serve(1, named("b"))
	a.UpperThreshold = 1
	l.set(ipvs.SetDestination, a)
	if got := l.answers(4); got != "a b b b" {
		t.Errorf("with a threshold: got %s", got)
	}
	a.UpperThreshold = 0
	l.set(ipvs.SetDestination, a)
	l.spec.Persistence = time.Minute
	l.apply(ipvs.Change{Op: ipvs.SetService, Service: l.spec})
	first := l.ask()
	if got := l.answers(3); got != strings.Join([]string{first, first, first}, " ") {
		t.Errorf("with persistence: got %s after %s", got, first)
	}
	if e := l.entry(); e.Destinations[0].Persistent+e.Destinations[1].Persistent != 1 {
		t.Errorf("got %+v", e)
	}
}

// Long transfers take the way through pipes, in both directions at once, and arrive whole.
func TestLongTransfers(t *testing.T) {
	l := newLab(t, "wlc", "127.77.0.1:7006")
	l.serve(1, func(c net.Conn) { io.Copy(c, c) })
	text := bytes.Repeat([]byte("0123456789abcde\n"), 2<<20)
	c := l.dial()
	go func() {
		c.Write(text)
		c.CloseWrite()
	}()
	got, err := io.ReadAll(c)
	if err != nil || !bytes.Equal(got, text) {
		t.Fatalf("got %d bytes of %d: %v", len(got), len(text), err)
	}
	l.await("counts", func(e ipvs.Entry) bool { return e.Destinations[0].Inactive == 1 })
	if s := l.entry().Stats; s.Connections != 1 || s.InBytes != uint64(len(text)) || s.OutBytes != uint64(len(text)) {
		t.Errorf("got %+v", s)
	}
}

func TestRefusals(t *testing.T) {
	l := newLab(t, "wlc", "127.77.0.1:7007")
	other := ipvs.Service{ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("127.77.0.1:7008")), Scheduler: "wlc"}
	with := func(change func(*ipvs.Service)) ipvs.Change {
		s := other
		change(&s)
		return ipvs.Change{Op: ipvs.AddService, Service: s}
	}
	to := func(f ipvs.ForwardMethod) ipvs.Change {
		return ipvs.Change{Op: ipvs.AddDestination, Service: l.spec, Destination: ipvs.Destination{Addr: netip.MustParseAddrPort("127.0.0.1:1"), Forward: f}}
	}
	for want, c := range map[string]ipvs.Change{
		"firewall marks": with(func(s *ipvs.Service) { s.ServiceKey = ipvs.MarkKey(7, ipvs.INET) }),
		"sctp":           with(func(s *ipvs.Service) { s.Protocol = ipvs.SCTP }),
		"lblc":           with(func(s *ipvs.Service) { s.Scheduler = "lblc" }),
		"PROXY protocol": with(func(s *ipvs.Service) { s.ProxyProtocol = ipvs.ProxyProtocolV2 + 1 }),
		"direct routing": to(ipvs.Direct),
		"tunnels":        to(ipvs.Tunnel),
	} {
		errs := l.proxy.Apply([]ipvs.Change{c})
		if errs == nil || !errors.Is(errs[0], syscall.EOPNOTSUPP) || !strings.Contains(errs[0].Error(), want) {
			t.Errorf("%v: got %v, want %q", c, errs, want)
		}
	}
	taken, err := net.Listen("tcp", "127.77.0.1:7009")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	c := with(func(s *ipvs.Service) { s.Addr = netip.MustParseAddrPort(taken.Addr().String()) })
	if errs := l.proxy.Apply([]ipvs.Change{c}); errs == nil || !errors.Is(errs[0], syscall.EADDRINUSE) {
		t.Errorf("at the address of another program: %v", errs)
	}
	if table, _ := l.proxy.Table(); len(table) != 1 {
		t.Errorf("the table has %v", table)
	}
}

// A client keeps its server while others come and go.
func TestHashing(t *testing.T) {
	var all []*destination
	for i := range 5 {
		all = append(all, &destination{Destination: ipvs.Destination{Addr: netip.MustParseAddrPort(fmt.Sprintf("10.0.0.%d:80", i+1)), Weight: 1 + i%2}})
	}
	share := map[*destination]int{}
	for i := range 7000 {
		client := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, byte(i >> 8), byte(i)}), 0)
		d := byHash(all, client)
		share[d]++
		if without := byHash(all[1:], client); d != all[0] && without != d {
			t.Fatalf("client %v moved from %v to %v", client, d.Addr, without.Addr)
		}
	}
	for _, d := range all {
		if got, want := share[d], 1000*d.Weight; got < want*8/10 || got > want*12/10 {
			t.Errorf("%v got %d clients, want about %d", d.Addr, got, want)
		}
	}
}

// At the end of the proxy, new clients are refused, and a request that is under way is answered.
func TestClose(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7012")
	asked, closing := make(chan bool, 1), make(chan bool)
	l.serve(1, func(c net.Conn) {
		if _, err := io.ReadFull(c, make([]byte, 1)); err != nil {
			return // it came before the proxy refused clients, and ended
		}
		asked <- true
		<-closing
		io.WriteString(c, "answer")
	})
	at := l.proxy.Addr(l.spec.ServiceKey).String()
	c := l.dial()
	io.WriteString(c, "?")
	<-asked
	closed := make(chan error)
	go func() { closed <- l.proxy.Close() }()
	for {
		other, err := net.Dial("tcp", at)
		if errors.Is(err, syscall.ECONNREFUSED) {
			break
		}
		if err == nil {
			other.Close()
		}
	}
	close(closing)
	if got, err := io.ReadAll(c); err != nil || string(got) != "answer" {
		t.Errorf("got %q, %v", got, err)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
}

func TestZeroForgetsDeletedDestinations(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7026")
	d := l.serve(1, named("a"))
	l.ask()
	l.set(ipvs.DelDestination, d)
	if err := l.proxy.Zero(); err != nil {
		t.Fatal(err)
	}
	if got := l.entry().Stats; got != (ipvs.Stats{}) {
		t.Errorf("got %+v", got)
	}
}

func TestPersistenceOutranksThresholds(t *testing.T) {
	l := startLab(t, ipvs.Service{
		ServiceKey: ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("127.77.0.1:7027")), Scheduler: "rr", Persistence: time.Hour,
	})
	a := l.serve(1, named("a"))
	l.serve(1, named("b"))
	a.UpperThreshold = 1
	l.set(ipvs.SetDestination, a)
	if got := l.answers(3); got != "a a a" {
		t.Errorf("got %s", got)
	}
}

func TestProxyDoesNotForwardToItself(t *testing.T) {
	own := servertest.Port(t)
	for _, listenAt := range []netip.Addr{own.Addr(), netip.IPv4Unspecified()} {
		for _, protocol := range []ipvs.Protocol{ipvs.TCP, ipvs.UDP} {
			t.Run(fmt.Sprint(protocol, " at ", listenAt), func(t *testing.T) {
				spec := ipvs.Service{ServiceKey: ipvs.AddrKey(protocol, own), Scheduler: "fo"}
				l := startLabWith(t, spec, Options{ListenAt: listenAt})
				l.set(ipvs.AddDestination, ipvs.Destination{Addr: own, Weight: 2})
				l.serve(1, named("a"))

				s := l.proxy.services[spec.ServiceKey]
				d := s.open(netip.AddrPort{}, nil, 0)
				s.close(d, 0)

				if d.addr == own {
					t.Error("the proxy has selected itself")
				}
			})
		}
	}
}
