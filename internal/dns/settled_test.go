package dns

import (
	"context"
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"luavs/internal/testkit/servertest"
)

// A response is what a name server says during one poll, and after how long.
type response struct {
	text  string
	delay time.Duration
}

func (r response) await(ctx context.Context) ([]Record, error) {
	select {
	case <-ctx.Done():
		return nil, ErrSilent
	case <-time.After(r.delay):
	}
	switch r.text {
	case "refused":
		return nil, errors.New(r.text)
	case "none":
		return nil, nil
	}
	return []Record{{Text: r.text}}, nil
}

func TestASpareChangesAnAnswerOnlyAfterTheFirstServerHasHadItsTime(t *testing.T) {
	const lookupTime = 2 * time.Second // as for a host name in a list
	delays := map[string]time.Duration{"slow": 3 * time.Second, "dead": time.Hour}
	servers := []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:53"), netip.MustParseAddrPort("192.0.2.2:53")}

	// Each word stands for one poll.
	for name, tt := range map[string]struct{ first, spare, want string }{
		"the spare lacks a private name": {"a a/slow a/slow a/slow", "none none none none", "a a a a"},
		"the spare has an outer address": {"a a/slow a/slow a", "x x x x", "a a a a"},
		"the first is always slow":       {"a/slow a/slow b/slow b/slow", "a a b b", "a a a b"},
		"it is slow with a private name": {"a/slow a/slow b/slow b/slow", "none none none none", "none a a b"},
		"the first is dead at the start": {"/dead /dead", "a a", "a a"},
		"it stays dead during changes":   {"a /dead /dead /dead /dead /dead", "a a b b none none", "a a a b b none"},
		"the first returns":              {"/dead /dead a", "x x x", "x x a"},
		"the first refuses":              {"a refused", "a b", "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var settled Settled
				var found []string
				for i, first := range strings.Fields(tt.first) {
					text, speed, _ := strings.Cut(first, "/")
					responses := map[netip.AddrPort]response{
						servers[0]: {text, delays[speed]},
						servers[1]: {text: strings.Fields(tt.spare)[i]},
					}
					ask := func(ctx context.Context, to netip.AddrPort) ([]Record, error) { return responses[to].await(ctx) }
					ctx, cancel := context.WithTimeout(t.Context(), lookupTime)

					got := settled.review(question{}, exchange(ctx, servers, ask), ask)

					cancel()
					if got.err != nil {
						t.Fatalf("poll %d: %v", i+1, got.err)
					}
					found = append(found, append(got.records, Record{Text: "none"})[0].Text)
					time.Sleep(10 * time.Second)
				}
				if got := strings.Join(found, " "); got != tt.want {
					t.Errorf("got %s, want %s", got, tt.want)
				}
			})
		})
	}
}

func TestALateAnswerDoesNotReplaceThatOfALaterLookup(t *testing.T) {
	var settled Settled
	now := time.Now()
	settled.put(question{}, settledAnswer{records: []Record{{}}, askedAt: now})

	settled.put(question{}, settledAnswer{askedAt: now.Add(-time.Second)})

	if len(settled.answers[question{}].records) == 0 {
		t.Error("got the answer of the earlier lookup")
	}
}

func TestALookupThatASpareWinsGetsTheSettledAnswer(t *testing.T) {
	t.Parallel()
	var isSilent atomic.Bool
	private := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		if isSilent.Load() {
			m.ID++
		}
		return false
	})
	public := forgingServer(t, func(_ int, m *dnsmessage.Message) bool {
		m.RCode, m.Answers = dnsmessage.RCodeNameError, nil
		return false
	})
	r := Resolver{Servers: []netip.AddrPort{private, public}, Settled: new(Settled)}
	name := mustName(t, "www.example")
	want := summary(r.Lookup(t.Context(), name, A))
	isSilent.Store(true)

	var got string
	servertest.Await(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		answer, err := r.Lookup(ctx, name, A)
		got = summary(answer, err)
		return err
	})

	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
