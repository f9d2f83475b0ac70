package dns

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/servertest"
)

// publicServer runs a name server that does not know the name.
func publicServer(t *testing.T) netip.AddrPort {
	return forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		m.RCode, m.Answers = dnsmessage.RCodeNameError, nil
		return false
	})
}

// privateServer runs a name server that knows the name, but whose responses are ignored until it is up.
func privateServer(t *testing.T, isUp *atomic.Bool) netip.AddrPort {
	server := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		if !isUp.Load() {
			m.ID++
		}
		return false
	})
	silences.end(server, NewQuery(mustName(t, "www.example"), A)) // An earlier test may have had its port.
	return server
}

func lookupInOrder(t *testing.T, limit time.Duration, servers ...netip.AddrPort) (Answer, error) {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return Resolver{Servers: servers, InOrder: true}.Lookup(ctx, mustName(t, "www.example"), A)
}

func TestASpareDoesNotOverruleAServerThatHasNotFailed(t *testing.T) {
	t.Parallel()
	private, public := privateServer(t, new(atomic.Bool)), publicServer(t)

	for range 2 {
		if answer, err := lookupInOrder(t, 2*spareDelay, private, public); !errors.Is(err, ErrSilent) {
			t.Errorf("got %v, %v, want no answer", answer, err)
		}
	}
}

func TestASpareStandsInForASilentServerUntilThatReturns(t *testing.T) {
	t.Parallel()
	var isUp atomic.Bool
	private, public := privateServer(t, &isUp), publicServer(t)
	await := func(want string) {
		servertest.Await(t, func() error {
			got := summary(lookupInOrder(t, patience/2, private, public))
			return servertest.Want(got == want, "got %s, want %s", got, want)
		})
	}

	await("0 for 0s")
	isUp.Store(true)
	await("1 for 5s")
}

func TestASpareStandsInForAServerThatRefuses(t *testing.T) {
	got := summary(lookupInOrder(t, servertest.Patience, servertest.Port(t), publicServer(t)))

	if got != "0 for 0s" {
		t.Errorf("got %s, want the response of the spare", got)
	}
}

func TestASilenceConcernsAllNamesOnlyIfNoneGetsAResponse(t *testing.T) {
	s := silenceSet{all: map[silence]bool{}, lastResponse: map[netip.AddrPort]time.Time{}}
	server := netip.MustParseAddrPort("192.0.2.53:53")
	hanging, other := Query{Name: "hanging."}, Query{Name: "other."}
	began := time.Now().Add(-patience)
	expect := func(when string, wantOther bool) {
		if !s.has(server, hanging) || s.has(server, other) != wantOther {
			t.Errorf("%s: got %v", when, s.all)
		}
	}

	s.add(server, hanging, began)
	expect("without any response", true)
	s.end(server, other)
	expect("after a response for another name", false)
	s.add(server, hanging, began)
	expect("with such a response meanwhile", false)
}
