package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/checktest"
)

// loopbackServer responds with 127.0.0.N for each of the hosts, whatever the name, after it has called before.
func loopbackServer(t *testing.T, before func(), hosts ...byte) netip.AddrPort {
	return forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		before()
		m.Answers = nil
		q := m.Questions[0]
		if q.Type != dnsmessage.TypeA {
			return false
		}
		header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
		for _, host := range hosts {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: [4]byte{127, 0, 0, host}}})
		}
		return false
	})
}

// denyingServer responds that no name exists, after it has called before.
func denyingServer(t *testing.T, before func()) netip.AddrPort {
	return forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		before()
		m.RCode, m.Answers = dnsmessage.RCodeNameError, nil
		return false
	})
}

// dialName connects to a listener by name, and returns how many connections it began.
func dialName(t *testing.T, first netip.AddrPort, spares ...netip.AddrPort) (int32, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	var begun atomic.Int32
	d := Dialer{Base: net.Dialer{Resolver: resolverAt(first), Timeout: time.Minute}}
	d.Base.Control = func(string, string, syscall.RawConn) error {
		begun.Add(1)
		return nil
	}
	conn, err := d.dialWithSpares(t.Context(), "tcp4", "www.example.org.:"+port, spares)
	if err == nil {
		conn.Close()
	}
	return begun.Load(), err
}

func TestDialerPassesSilentServers(t *testing.T) {
	if begun, err := dialName(t, silentServer(t), silentServer(t), loopbackServer(t, func() {}, 1)); err != nil || begun != 1 {
		t.Errorf("%d connections, %v", begun, err)
	}
}

func TestDialerWaitsForASlowServerThatKnowsTheName(t *testing.T) {
	denied, deny := context.WithCancel(t.Context())
	slow := loopbackServer(t, func() { <-denied.Done() }, 1)
	ignorant := denyingServer(t, func() {})
	if begun, err := dialName(t, slow, ignorant, denyingServer(t, deny)); err != nil || begun != 1 {
		t.Errorf("%d connections, %v", begun, err)
	}
}

func TestDialerReportsAMissingName(t *testing.T) {
	_, err := dialName(t, denyingServer(t, func() {}), silentServer(t))
	if missing, ok := errors.AsType[*net.DNSError](err); !ok || !missing.IsNotFound {
		t.Errorf("got %v", err)
	}
}

// The dial has no deadline that it could divide among the addresses, and ends long before the kernel would give up.
func TestDialerPassesSilentAndRefusingAddresses(t *testing.T) {
	const silent, refusing, working = 1, 2, 3
	port := checktest.Full(t).Port()
	want := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, working}), port)
	l, err := net.Listen("tcp", want.String())
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for _, hosts := range [][]byte{{silent, working}, {refusing, working}, {silent, refusing, working}, {working, silent}} {
		ctx, cancel := context.WithCancel(t.Context())
		defer time.AfterFunc(time.Minute, cancel).Stop()
		d := Dialer{Base: net.Dialer{Resolver: resolverAt(loopbackServer(t, func() {}, hosts...))}}

		conn, err := d.dialWithSpares(ctx, "tcp", fmt.Sprint("www.example.org.:", port), nil)

		if err != nil {
			t.Fatalf("hosts %v: %v", hosts, err)
		}
		if got := conn.RemoteAddr().String(); got != want.String() {
			t.Errorf("hosts %v: connected to %s, want %s", hosts, got, want)
		}
		conn.Close()
	}
}

func TestDialerReportsTheErrorOfTheFirstAddress(t *testing.T) {
	port := checktest.Full(t).Port() // of 127.0.0.1 only
	d := Dialer{Base: net.Dialer{Resolver: resolverAt(loopbackServer(t, func() {}, 2, 3))}}

	_, err := d.dialWithSpares(t.Context(), "tcp", fmt.Sprint("www.example.org.:", port), nil)

	if want := fmt.Sprintf("dial tcp 127.0.0.2:%d: connect: connection refused", port); fmt.Sprint(err) != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

func TestTheSecondAddressIsOfTheOtherFamily(t *testing.T) {
	got := withOtherFamilySecond([]string{"[::1]:80", "[::2]:80", "10.0.0.1:80", "10.0.0.2:80"})

	if want := []string{"[::1]:80", "10.0.0.1:80", "[::2]:80", "10.0.0.2:80"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
