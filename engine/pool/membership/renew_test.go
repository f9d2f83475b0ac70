package membership

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

// A movingHost is a source with one host name, which has another address at each lookup, and a TTL of 25 seconds.
type movingHost struct {
	began time.Time
	calls []string
	err   error

	// skipped is the part of each listing that names the hosts without an address.
	skipped []string
}

func (h *movingHost) List(context.Context) (model.Listing, error)  { return h.answer("list") }
func (h *movingHost) renew(context.Context) (model.Listing, error) { return h.answer("renew") }

func (h *movingHost) answer(call string) (model.Listing, error) {
	h.calls = append(h.calls, call+" "+time.Since(h.began).String())
	found := members{member(len(h.calls), 1)}
	return model.Listing{Members: found, Skipped: h.skipped, TTL: 25 * time.Second, Renew: h.renew}, h.err
}

func TestHostNamesAreRenewedBetweenPolls(t *testing.T) {
	tests := []struct {
		name        string
		afterList   func(*Source, *movingHost)
		want        string
		wantAddress int
		wantListAge time.Duration
	}{
		{"nothing happens", func(*Source, *movingHost) {},
			"list 0s, renew 25s, renew 50s, list 1m0s, renew 1m25s", 5, 25 * time.Second},
		{"the file changes", func(s *Source, _ *movingHost) { s.FilesChanged() },
			"list 0s, list 100ms, renew 25.1s, renew 50.1s, list 1m0.1s", 5, 0},
		{"the source fails", func(_ *Source, h *movingHost) { h.err = errors.New("refused") },
			"list 0s, renew 25s, list 25s, list 35s, list 45s", 1, 45 * time.Second},
		{"a name is deleted", func(_ *Source, h *movingHost) { h.skipped = []string{"web3: no address"} },
			"list 0s, renew 25s, list 25s, renew 50s, renew 1m15s", 5, 50 * time.Second},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			host := &movingHost{began: time.Now()}
			l, _ := listOf(model.Discovery{Source: host, Timeout: time.Second})
			s := l.sources[0]
			s.set.Background = func(work func(context.Context) func()) { work(t.Context())() }

			s.set.poll(s)
			tt.afterList(s, host)
			for range 4 {
				time.Sleep(time.Until(s.set.Queue.When(&s.due)))
				s.set.poll(s)
			}

			if got := strings.Join(host.calls, ", "); got != tt.want {
				t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
			}
			if got, want := s.Members()[0].Addr, member(tt.wantAddress, 1).Addr; got != want {
				t.Errorf("%s: got the server %v, want %v", tt.name, got, want)
			}
			if got := time.Since(l.Views()[0].At); got != tt.wantListAge {
				t.Errorf("%s: the list is %v old, want %v", tt.name, got, tt.wantListAge)
			}
		})
	}
}
