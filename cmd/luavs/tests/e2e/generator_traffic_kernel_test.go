//go:build kernel

package e2e

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"luavs/ipvs"
)

// arrivalTick is the time between two batches of packets.
const arrivalTick = 10 * time.Millisecond

// generatedTraffic consists of clients that come at random, and close after a random time. One whose SYN reaches no server
// sends nothing more.
type generatedTraffic struct {
	*generator
	rate     float64 // per second
	meanStay time.Duration
	random   *rand.Rand
	cancel   context.CancelFunc
	running  sync.WaitGroup

	tick    int
	nextAt  time.Time
	waiting map[flow]time.Time // when each sent its SYN
	leaving map[int][]flow     // by tick
	served  int
}

// start uses the generator until stop is called, or the test ends.
func (g *generator) start(rate float64, meanStay time.Duration, seed uint64) *generatedTraffic {
	ctx, cancel := context.WithCancel(g.t.Context())
	c := &generatedTraffic{
		generator: g, rate: rate, meanStay: meanStay, random: rand.New(rand.NewPCG(seed, 0)), cancel: cancel,
		nextAt: time.Now(), waiting: map[flow]time.Time{}, leaving: map[int][]flow{},
	}
	c.running.Go(func() { c.sendEachTick(ctx) })
	g.t.Cleanup(c.running.Wait)
	return c
}

// stop returns how many clients have reached a server, and when each of the others arrived, in order.
func (c *generatedTraffic) stop() (served int, lost []time.Time) {
	c.cancel()
	c.running.Wait()
	c.completeHandshakes()
	return c.served, slices.SortedFunc(maps.Values(c.waiting), time.Time.Compare)
}

func (c *generatedTraffic) sendEachTick(ctx context.Context) {
	for due := time.Now(); ctx.Err() == nil; due = due.Add(arrivalTick) {
		time.Sleep(time.Until(due))
		c.connect(due)
		c.completeHandshakes()
		c.send(c.leaving[c.tick], tcpFIN|tcpACK)
		delete(c.leaving, c.tick)
		c.tick++
	}
}

func (c *generatedTraffic) connect(until time.Time) {
	n := 0
	for c.nextAt.Before(until) {
		c.nextAt = c.nextAt.Add(time.Duration(c.random.ExpFloat64() / c.rate * float64(time.Second)))
		n++
	}
	flows, now := c.newFlows(n), time.Now()
	for _, f := range flows {
		c.waiting[f] = now
	}
	c.send(flows, tcpSYN)
}

func (c *generatedTraffic) completeHandshakes() {
	var accepted []flow
	c.receive(tcpSYN, func(f flow, _ string) { accepted = append(accepted, f) })
	for _, f := range accepted {
		delete(c.waiting, f)
		end := c.tick + int(c.random.ExpFloat64()*float64(c.meanStay/arrivalTick))
		c.leaving[end] = append(c.leaving[end], f)
	}
	c.served += len(accepted)
	c.send(accepted, tcpACK)
}

// The benchmarks rely on what the generator reports, so this compares it with the counts of the kernel.
func TestKernelCountsGeneratedConnections(t *testing.T) {
	l := newLossLab(t, lossSetup{forward: "dr"}).trial(t)
	l.routeGeneratedClients()
	l.sh("ipvsadm -A -t %s -s rr; for rs in %s %s; do ipvsadm -a -t %[1]s -r $rs -g; done", l.vip(), ipOf("web1"), ipOf("web2"))
	t.Cleanup(l.clearIPVS)
	count := func() (active, inactive int) {
		for _, d := range l.table(ipvs.AddrKey(ipvs.TCP, l.vip()))[0].Destinations {
			active += int(d.Active)
			inactive += int(d.Inactive)
		}
		return active, inactive
	}
	g := l.generator(l.vip(), lossHosts...)

	const held = 1000
	reached := g.trace(append(g.establish(held), g.newFlows(10)...), tcpACK)
	if active, _ := count(); active != held || len(reached) != held {
		t.Fatalf("%d connections are active, and %d reach a server, want %d", active, len(reached), held)
	}

	l.servers[0].fail(serverSilent)
	clients := g.start(2000, 100*time.Millisecond, 1)
	eventually(t, "clients close their connections", func() bool {
		_, inactive := count()
		return inactive > 500
	})
	served, lost := clients.stop()
	active, inactive := count()
	if arrived := active + inactive - held; served+len(lost) != arrived || min(served, len(lost)) != arrived/2 {
		t.Errorf("%d clients were served and %d lost, want half of %d each", served, len(lost), arrived)
	}
}

// routeGeneratedClients lets their packets pass reverse path filtering, which a namespace inherits from its host.
func (l *lab) routeGeneratedClients() {
	l.ip("", "route replace %s via 10.10.31.1", generatedClients)
}
