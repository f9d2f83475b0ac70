package proxy

import (
	"errors"
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// beside adds another service to the proxy of a lab.
func (l *lab) beside(vip string) *lab {
	l.t.Helper()
	other := *l
	other.spec.Addr = netip.MustParseAddrPort(vip)
	other.apply(ipvs.Change{Op: ipvs.AddService, Service: other.spec})
	return &other
}

func TestAVIPBesideAWildcardGetsItsOwnClients(t *testing.T) {
	for _, vips := range [][2]string{{"0.0.0.0:7471", "127.77.0.1:7471"}, {"127.77.0.1:7472", "0.0.0.0:7472"}} {
		first := newLab(t, "rr", vips[0])
		first.serve(1, named("a"))
		first.dial() // An open connection has the port too.
		second := first.beside(vips[1])
		second.serve(1, named("b"))

		firstUDP := newDatagramLab(t, vips[0], false)
		firstUDP.answerDatagrams("c")
		secondUDP := firstUDP.beside(vips[1])
		secondUDP.answerDatagrams("d")

		got := first.ask() + second.ask() + firstUDP.exchange(firstUDP.client(), "1") + secondUDP.exchange(secondUDP.client(), "2")
		if want := "abc1d2"; got != want {
			t.Errorf("%v: got %q, want %q", vips, got, want)
		}
	}
}

func TestASecondProxyCannotJoinAVIPBesideAWildcard(t *testing.T) {
	l := newLab(t, "rr", "0.0.0.0:7473").beside("127.77.0.1:7473")
	second, err := New(Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()

	errs := second.Apply([]ipvs.Change{{Op: ipvs.AddService, Service: l.spec}})

	if err := errors.Join(errs...); !errors.Is(err, unix.EADDRINUSE) {
		t.Errorf("got %v, want the address to be in use", err)
	}
}
