//go:build kernel

package e2e

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"
)

// clientRequest is a request of a client.
type clientRequest struct {
	began, ended time.Time
	server       string
	err          error
}

// clients send requests one after the other, with short pauses, so that the guest has time for other
// work.
type clients struct {
	stop func()
	mu   sync.Mutex
	sent []clientRequest
}

// pauseBetweenRequests keeps a client from taking all of the CPU.
func pauseBetweenRequests() { time.Sleep(10 * time.Millisecond) }

func (l *lab) clients(n int) *clients {
	c := &clients{}
	ctx, end := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for range n {
		running.Go(func() {
			for ; ctx.Err() == nil; pauseBetweenRequests() {
				r := clientRequest{began: time.Now()}
				r.server, r.err = l.ask()
				r.ended = time.Now()
				c.mu.Lock()
				c.sent = append(c.sent, r)
				c.mu.Unlock()
			}
		})
	}
	c.stop = sync.OnceFunc(func() { end(); running.Wait() })
	l.t.Cleanup(c.stop)
	return c
}

// hear waits until a server has replied to n more requests.
func (c *clients) hear(t *testing.T, server string, n int) {
	t.Helper()
	c.mu.Lock()
	from := len(c.sent)
	c.mu.Unlock()
	eventually(t, server+" answers", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		heard := 0
		for _, r := range c.sent[from:] {
			if r.server == server && r.err == nil {
				heard++
			}
		}
		return heard >= n
	})
}

// deaths has the periods in which a dead server was still in the table.
type deaths []struct{ from, to time.Time }

// explain reports whether a request ran during one of them.
func (d deaths) explain(r clientRequest) bool {
	return slices.ContainsFunc(d, func(one struct{ from, to time.Time }) bool {
		return !r.ended.Before(one.from) && !r.began.After(one.to)
	})
}

// switches is how often the sorry server takes over and gives back.
const switches = 50

// TestExtendedKernelSorryServerSwitch checks that no request fails when the sorry server takes over or gives
// back. Each switch adds and removes servers in one datagram, and a client that connects in between
// must still find a server.
func TestExtendedKernelSorryServerSwitch(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web3")
	l.run(l.policy("web.lua", `
virtual_server "10.10.31.100:80" {
  scheduler = "rr", drain = "10s",
  check = check.http { path = "/", every = "100ms", timeout = "100ms", rise = 1, fall = { 1, timeout = 50 } },
  real_server "192.168.31.101:80",
  policy = policy.standard { sorry_server = "192.168.31.103:80" },
}`))
	l.holds("web1")
	l.askMany(5)
	h, c := l.history(), l.clients(2)
	var died deaths
	for range switches {
		h.sees("web1")
		c.hear(t, "web1", 20)
		from := time.Now()
		l.stop("web1")
		h.sees("web3")
		died = append(died, struct{ from, to time.Time }{from, time.Now()})
		c.hear(t, "web3", 20)
		l.start("web1")
	}
	h.sees("web1")
	c.stop()

	explained, count := 0, map[string]int{}
	for _, r := range c.sent {
		switch {
		case r.err == nil:
			count[r.server]++
		case died.explain(r):
			explained++
		default:
			t.Errorf("%v for %v: %v, and no dead server explains it", r.began.Format(time.StampMilli), r.ended.Sub(r.began), r.err)
		}
	}
	moments := h.served()
	if moments < 4*switches || count["web1"] < 20*switches || count["web3"] < 20*switches {
		t.Errorf("%d tables and %v answers say little", moments, count)
	}
	t.Logf("%d switches in both directions: %d tables; %d requests, answered by %v, %d failed while a dead server was in the table",
		switches, moments, len(c.sent), count, explained)
}
