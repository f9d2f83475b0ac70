package dns

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/servertest"
)

// forgingServer runs a name server that responds over UDP with 192.0.2.1, after forge
// has changed the response. It repeats that as long as forge returns true; n counts the
// queries.
func forgingServer(t *testing.T, forge func(n int, m *dnsmessage.Message) bool) netip.AddrPort {
	t.Helper()
	n := -1
	return servertest.UDP(t, func(s *net.UDPConn, from netip.AddrPort, data []byte) {
		n++
		var m dnsmessage.Message
		if err := m.Unpack(data); err != nil {
			t.Errorf("asked %x: %v", data, err)
			return
		}
		for again := true; again; {
			answer := rightAnswer(m)
			again = forge(n, &answer)
			wire, err := answer.Pack()
			if err != nil {
				t.Error(err)
			}
			s.WriteToUDPAddrPort(wire, from)
		}
	})
}

// rightAnswer returns the right response to a query.
func rightAnswer(m dnsmessage.Message) dnsmessage.Message {
	m.Response, m.Additionals = true, nil
	m.Answers = []dnsmessage.Resource{{
		Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET, TTL: 5},
		Body:   &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}},
	}}
	return m
}

// lookup asks for the address of www.example, with a timeout.
func lookup(t *testing.T, limit time.Duration, servers ...netip.AddrPort) (Answer, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return Resolver{Servers: servers}.Lookup(ctx, mustName(t, "www.example"), A)
}

func TestForgedResponsesAreIgnored(t *testing.T) {
	sent := 0
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		sent++
		switch sent {
		case 1:
			m.ID++
		case 2:
			m.Response = false
		case 3:
			m.Questions = []dnsmessage.Question{{Name: dnsmessage.MustNewName("other.example."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}}
		case 4:
			m.Questions = nil
		default:
			return false
		}
		m.Answers[0].Body = &dnsmessage.AResource{A: [4]byte{6, 6, 6, 6}}
		return true
	})
	a, err := lookup(t, 20*time.Second, server)
	if err != nil || len(a.Records) != 1 || a.Records[0].Addr.String() != "192.0.2.1" {
		t.Errorf("%v, %v, want 192.0.2.1", a.Records, err)
	}
}

func TestTruncatedResponseMayLackTheQuestion(t *testing.T) {
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		m.Truncated, m.Questions, m.Answers = true, nil, nil
		return false
	})
	ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
	defer cancel()
	query := NewQuery(mustName(t, "www.example"), A)

	response, err := query.over(ctx, udp, server)

	if err != nil || !response.Truncated {
		t.Errorf("got %v, %v, want a truncated response", response, err)
	}
}

func TestLostQueryIsRepeated(t *testing.T) {
	t.Parallel()
	server := forgingServer(t, func(n int, m *dnsmessage.Message) bool {
		if n == 0 {
			m.ID++ // so that it is ignored
		}
		return false
	})
	if got := summary(lookup(t, 3*time.Second, server)); got != "1 for 5s" {
		t.Errorf("got %s", got)
	}
}

// silentServer returns the address of a name server that never responds.
func silentServer(t *testing.T) netip.AddrPort {
	t.Helper()
	s, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s.LocalAddr().(*net.UDPAddr).AddrPort()
}

func TestNextServerIsTried(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]netip.AddrPort{
		"after a silent one":  silentServer(t),
		"after a closed port": servertest.Port(t),
		"after a SERVFAIL":    forgingServer(t, func(_ int, m *dnsmessage.Message) bool { m.RCode = dnsmessage.RCodeServerFailure; return false }),
		"after a referral":    forgingServer(t, func(_ int, m *dnsmessage.Message) bool { m.Answers = nil; return false }),
		"after an invalid record": forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: m.Answers[0].Header, Body: &dnsmessage.UnknownResource{Type: dnsmessage.TypeA, Data: []byte{1}}})
			return false
		}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			working := forgingServer(t, func(int, *dnsmessage.Message) bool { return false })
			if got := summary(lookup(t, 4*time.Second, first, working)); got != "1 for 5s" {
				t.Errorf("got %s", got)
			}
		})
	}
}

func TestARecursiveServerMaySayThatANameHasNoRecords(t *testing.T) {
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		m.RecursionAvailable, m.Answers = true, nil
		return false
	})

	if got := summary(lookup(t, time.Minute, server)); got != "0 for 0s" {
		t.Errorf("got %s, want no records and no error", got)
	}
}

// The first server responds only after the second has been asked, which is after its share of the time.
func TestALateResponseCounts(t *testing.T) {
	t.Parallel()
	secondAsked := make(chan struct{})
	signal := sync.OnceFunc(func() { close(secondAsked) })
	defer signal()
	slow := forgingServer(t, func(n int, m *dnsmessage.Message) bool {
		<-secondAsked
		if n > 0 {
			m.ID++ // so that only the response to the first attempt can count
		}
		return false
	})
	second := servertest.UDP(t, func(*net.UDPConn, netip.AddrPort, []byte) { signal() })
	if got := summary(lookup(t, 6*time.Second, slow, second, silentServer(t))); got != "1 for 5s" {
		t.Errorf("got %s", got)
	}
}

func TestSilentServer(t *testing.T) {
	t.Parallel()
	server := silentServer(t)
	_, err := lookup(t, 50*time.Millisecond, server)
	if !errors.Is(err, ErrSilent) || err.Error() != "resolver "+server.String()+": no answer" {
		t.Errorf("got %v", err)
	}
}

func TestCanceledLookup(t *testing.T) {
	asked := make(chan bool, 1)
	enough := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool { m.ID++; asked <- true; return false })
	go func() {
		<-asked
		cancel(enough)
	}()
	_, err := Resolver{Servers: []netip.AddrPort{server}}.Lookup(ctx, mustName(t, "www.example"), A)
	if !errors.Is(err, enough) {
		t.Errorf("got %v", err)
	}
}
