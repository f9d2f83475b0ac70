package vrrp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"
)

const (
	maxBatch    = 1024                  // packets that are read before the timers are looked at
	floodPause  = 40 * time.Millisecond // after packets that do not count, so that many are read at once
	ignoreEvery = time.Minute           // how often those are reported
)

// A speaker connects the machine of an instance to the clock and the network.
type speaker struct {
	*instance
	m machine

	at       endpoint
	conn     conn // nil: there is none
	ready    chan struct{}
	closed   chan struct{}
	watchers sync.WaitGroup
	ignored  time.Time // when a packet was last reported
}

// run speaks until ctx has ended and another director has taken over, or none does.
func (sp *speaker) run(ctx context.Context, silence time.Duration, found bool) {
	defer sp.watchers.Wait()
	defer sp.disconnect()
	sp.ready = make(chan struct{})
	if sp.connect(sp.read()); found && sp.conn != nil {
		sp.m.resume(time.Now(), silence)
	}
	for done := ctx.Done(); ; {
		wait, ready := sp.step()
		if sp.m.role == ended || done == nil && sp.m.role != leaving {
			return
		}
		select {
		case <-done:
			done = nil
			sp.m.leave(time.Now())
		case <-sp.changed:
		case <-ready:
		case <-time.After(wait):
		}
	}
}

// step does all that is due. It returns how long to wait at most, and for which packets.
func (sp *speaker) step() (wait time.Duration, ready <-chan struct{}) {
	s := sp.read()
	if sp.connect(s); sp.conn == nil {
		sp.m.stop(cmp.Or(s.linkDown, "it cannot send adverts"))
		sp.act(s.Spec)
		return time.Second, nil
	}
	now := time.Now()
	sp.m.wake(now)
	sp.m.setFitness(now, s.fitness())
	flooded := sp.receive(s.Spec)
	sp.m.tick(now)
	sp.act(s.Spec)
	if wait = time.Until(sp.m.next()); flooded {
		return min(wait, floodPause), nil
	}
	return wait, sp.ready
}

// connect makes the socket and the rules follow the spec and the interface.
func (sp *speaker) connect(s shared) {
	sp.m.rules = s.Spec.rules(s.endpoint.self)
	if sp.conn != nil && sp.at == s.endpoint {
		return
	}
	if sp.disconnect(); !s.endpoint.self.IsValid() {
		return
	}
	c, err := sp.net.open(s.endpoint)
	if err != nil {
		sp.report(socketProblem, fmt.Sprintf("open a socket for VRRP: %v; LuaVS needs CAP_NET_RAW", err))
		return
	}
	sp.report(socketProblem, "")
	closed := make(chan struct{})
	sp.at, sp.conn, sp.closed = s.endpoint, c, closed
	sp.watchers.Go(func() { c.watch(sp.ready, closed) })
	if sp.m.role == backup {
		sp.m.start(time.Now())
	}
}

func (sp *speaker) disconnect() {
	if sp.conn != nil {
		sp.conn = nil
		close(sp.closed)
	}
}

// receive passes the adverts that wait to the machine, and reports whether there were other packets.
func (sp *speaker) receive(spec Spec) (flooded bool) {
	mayReport := time.Since(sp.ignored) >= ignoreEvery
	if mayReport {
		sp.report(advertProblem, "")
	}
	for range maxBatch {
		p, ok := sp.conn.receive()
		if !ok {
			break
		}
		a, err := spec.decode(p)
		if err == nil && a.from != sp.at.self {
			sp.m.receive(time.Now(), a)
		} else if flooded = true; mayReport && err != nil && !errors.Is(err, errOtherID) {
			sp.ignored, mayReport = time.Now(), false
			sp.report(advertProblem, fmt.Sprintf("ignored an advert from %v: %v", p.from, err))
		}
	}
	return flooded
}

// act carries out what the machine wants. The adverts come last, because they make the old master let go.
func (sp *speaker) act(spec Spec) {
	m := &sp.m
	d := decision{holds: m.holds, leads: m.role == master, reason: m.reason}
	if m.hasPeer(time.Now()) {
		d.peer, d.lifetime = m.peer, spec.Lifetime
	}
	sp.publish(d)
	if m.out.announce {
		sp.announce(spec.Addresses)
	}
	for _, priority := range m.out.adverts {
		if sp.conn != nil {
			sp.send(spec, priority)
		}
	}
	m.out = actions{}
	sp.tell()
}

func (sp *speaker) send(spec Spec, priority uint8) {
	peers, failed := spec.Peers, ""
	if len(peers) == 0 {
		peers = []netip.Addr{group(sp.at.self)}
	}
	for _, to := range peers {
		if to == sp.at.self {
			continue
		}
		if err := sp.conn.send(spec.encode(sp.at.self, to, priority)); err != nil {
			failed = fmt.Sprintf("send an advert to %v: %v", to, err)
		}
	}
	sp.report(socketProblem, failed)
}
