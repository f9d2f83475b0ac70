//go:build kernel

package e2e

import (
	"context"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// many is a limit that allows any number.
const many = math.MaxInt

// An outcome is what a client saw that kept sending datagrams. It has counts and no times, which would depend on the
// machine; the tests of package vrrp check those in virtual time.
type outcome struct {
	lost  int // datagrams that no director got
	both  int // times that both directors had the address
	moves int
}

// A watchingClient keeps sending numbered datagrams to the VIP.
type watchingClient struct {
	*pair
	last atomic.Pointer[director] // that got the latest datagram; nil if none did

	// isExcused, if set, reports whether the latest datagram may be lost without counting.
	isExcused func() bool

	// Only sendDatagrams uses these.
	outcome
	unanswered map[uint32]bool
	servedBy   *director
	servedAt   time.Time
	gap        time.Duration // the longest silence, for make bench-failover
}

// datagramInterval is short for measurements, and otherwise spares the CPU.
func datagramInterval() time.Duration {
	return time.Duration(repetitions(50, 10)) * time.Millisecond
}

func (p *pair) newWatchingClient() *watchingClient {
	return &watchingClient{pair: p, unanswered: map[uint32]bool{}, servedBy: p.reached(), servedAt: time.Now()}
}

// excuseTakeOverBy ignores the datagrams between the first advert of a keepalived and the first one that reaches it.
// Unlike LuaVS, it advertises before it adds and announces the VIP, so that the old master has released it by then.
func (c *watchingClient) excuseTakeOverBy(keepalived *director) {
	hasAdvertised := keepalived.watchAdverts()
	c.isExcused = func() bool { return hasAdvertised() && c.servedBy != keepalived }
}

// observe returns the outcome of an action and of so many adverts after it. At the end, the client must be served.
func (p *pair) observe(adverts int, action func()) *watchingClient {
	p.t.Helper()
	return p.observeWith(p.newWatchingClient(), adverts, action)
}

func (p *pair) observeWith(c *watchingClient, adverts int, action func()) *watchingClient {
	p.t.Helper()
	ctx, stop := context.WithCancel(p.t.Context())
	var running sync.WaitGroup
	p.watched.Store(c)
	defer p.watched.Store(nil)
	defer running.Wait()
	defer stop()
	running.Go(func() { c.sendDatagrams(ctx) })
	action()
	p.awaitAdverts(adverts)
	c.last.Store(nil)
	eventually(p.t, "the client is served", func() bool { return p.reached() != nil })
	return c
}

func (c *watchingClient) sendDatagrams(ctx context.Context) {
	for number := uint32(1); ctx.Err() == nil; number++ {
		c.unanswered[number] = true
		c.send(number)
		time.Sleep(datagramInterval())
		if c.isExcused != nil && c.isExcused() {
			delete(c.unanswered, number)
		}
		c.look()
	}
	c.lost = len(c.unanswered)
}

func (c *watchingClient) look() {
	if c.lb[0].holds() && c.lb[1].holds() {
		c.both++
	}
	numbers, got := c.receive()
	c.last.Store(got)
	if got == nil {
		return
	}
	for _, number := range numbers {
		delete(c.unanswered, number)
	}
	if c.servedBy != nil && got != c.servedBy {
		c.moves++
	}
	c.gap = max(c.gap, time.Since(c.servedAt)-datagramInterval())
	c.servedBy, c.servedAt = got, time.Now()
}

// expect checks that a client has seen no more than a limit. Two keepalived are only measured.
func (p *pair) expect(what string, got *watchingClient, limit outcome) {
	p.t.Helper()
	both := time.Duration(got.both) * datagramInterval()
	p.t.Logf("| %-28s | gap %5.2f s | both %5.2f s | %d moves |", what, got.gap.Seconds(), both.Seconds(), got.moves)
	if p.lb[0].conf != "" && p.lb[1].conf != "" {
		return
	}
	if got.lost > limit.lost || got.both > limit.both || got.moves > limit.moves {
		p.t.Errorf("%s: got %+v, want at most %+v", what, got.outcome, limit)
	}
}

// These are the limits of the two ways in which the address moves.
var (
	handOver = outcome{both: many, moves: 1}
	takeOver = outcome{lost: many, both: many, moves: 1}
)
