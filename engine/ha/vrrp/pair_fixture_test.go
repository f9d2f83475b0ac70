package vrrp

import (
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A segment connects workers in virtual time, and records their events.
type segment struct {
	forwarder Forwarder

	// hasProxyARP is true if a router answers every probe, whether or not a director has the VIP.
	hasProxyARP atomic.Bool

	mu      sync.Mutex
	workers []*wiredWorker
	history []string
	running sync.WaitGroup
}

// A wiredWorker is the guard and the loop of a director. The test takes the part of the daemon.
type wiredWorker struct {
	*fakeHost
	segment  *segment
	number   byte
	received chan instructions
	failed   chan error

	// isSilent is true while the daemon sends no heartbeats.
	isSilent bool

	// isEligible is how the director has started.
	isEligible bool

	hasVIP, isUnplugged atomic.Bool

	// lostProbes is how many of its next probes get no answer.
	lostProbes atomic.Int32

	// The lock of the segment guards these.
	status Status
	events []event
}

// withKernelPair runs a test in virtual time, a minute after a second director has joined a master.
func withKernelPair(t *testing.T, spec Spec, ofFirst, ofSecond eligibility, test func(t *testing.T, w *segment, first, second *wiredWorker)) {
	synctest.Test(t, func(t *testing.T) {
		spec.Lifetime = 10 * time.Second
		w := &segment{forwarder: KernelForwards}
		first := w.start(2, assignment{Spec: spec, Fitness: ofFirst})
		w.pass(10 * time.Second)
		second := w.start(3, assignment{Spec: spec, Fitness: ofSecond})
		w.pass(time.Minute)

		test(t, w, first, second)

		for _, d := range w.workers {
			if !d.isSilent {
				d.exit(instructions{Kind: leaveVIPs})
			}
		}
		w.stop()
		if t.Failed() {
			t.Log(w.history)
		}
	})
}

// start runs a worker on the director 10.0.0.n.
func (w *segment) start(n byte, a assignment) *wiredWorker {
	d := &wiredWorker{fakeHost: newFakeHost(), segment: w, number: n, received: make(chan instructions), failed: make(chan error, 1)}
	d.inbox, d.arrived = make(chan packet, 1000), make(chan struct{}, 1)
	d.isEligible = a.Fitness.Unfit == ""
	w.mu.Lock()
	w.workers = append(w.workers, d)
	w.mu.Unlock()

	input, reports := make(chan instructions), make(chan report)
	w.running.Go(func() { (&guard{toLoop: input}).run(d.received, d.failed) })
	w.running.Go(func() {
		defer close(reports)
		newLoop(d).run(input, nil, reports)
	})
	w.running.Go(func() {
		for r := range reports {
			d.note(host(n), r)
		}
	})
	d.readings <- linksOf(upLink("eth0", 2, host(n).String()+"/24"))
	d.received <- instructions{All: []assignment{a}, Forwarder: w.forwarder}
	return d
}

// pass lets time pass, with the heartbeats of the daemons that run.
func (w *segment) pass(d time.Duration) {
	for range d / heartbeatEvery {
		for _, worker := range w.workers {
			if !worker.isSilent {
				worker.received <- instructions{Kind: heartbeat}
			}
		}
		pass(heartbeatEvery)
	}
}

func (w *segment) stop() {
	for _, d := range w.workers {
		close(d.failed)
	}
	w.running.Wait()
}

// holders says for each worker whether its host has the VIP.
func (w *segment) holders() (all []bool) {
	for _, d := range w.workers {
		all = append(all, d.hasVIP.Load())
	}
	return all
}

// exit stops the daemon, and leaves its host running.
func (d *wiredWorker) exit(last instructions) {
	d.isSilent = true
	d.received <- last
}

// unplug makes the host send nothing any more, without a change of its link.
func (d *wiredWorker) unplug() { d.isUnplugged.Store(true) }

func (d *wiredWorker) lastStatus() Status {
	d.segment.mu.Lock()
	defer d.segment.mu.Unlock()
	return d.status
}

func (d *wiredWorker) add(s setting, lifetime time.Duration) error {
	d.hasVIP.Store(true)
	return d.fakeHost.add(s, lifetime)
}

func (d *wiredWorker) remove(s setting) error {
	d.hasVIP.Store(false)
	return d.fakeHost.remove(s)
}

func (d *wiredWorker) probe(all []target) probeAnswers {
	time.Sleep(probeTimeout)
	if d.lostProbes.Add(-1) >= 0 {
		return nil
	}
	d.segment.mu.Lock()
	defer d.segment.mu.Unlock()
	answers := probeAnswers{}
	if d.segment.hasProxyARP.Load() {
		for _, t := range all {
			answers[t] = append(answers[t], macOf(254))
		}
	}
	for _, other := range d.segment.workers {
		if other == d || !other.hasVIP.Load() || other.isUnplugged.Load() {
			continue
		}
		for _, t := range all {
			answers[t] = append(answers[t], macOf(other.number))
		}
	}
	return answers
}

func (d *wiredWorker) note(self netip.Addr, r report) {
	d.segment.mu.Lock()
	defer d.segment.mu.Unlock()
	for _, s := range r.All {
		d.status = s.Status
	}
	for _, e := range r.Events {
		d.events = append(d.events, e)
		d.segment.history = append(d.segment.history, fmt.Sprintf("%s %v %+v\n", time.Now().Format(time.StampMilli), self, e))
	}
}

// state returns the last reported state, and the event with which the director first became master.
func (d *wiredWorker) state() (state string, takeOver event) {
	d.segment.mu.Lock()
	defer d.segment.mu.Unlock()
	for _, e := range d.events {
		if e.Kind == Master {
			return d.status.State, e
		}
	}
	return d.status.State, event{}
}

func (d *wiredWorker) open(socketKey) (conn, error) { return wiredConn{d}, nil }

type wiredConn struct{ *wiredWorker }

func (c wiredConn) send(p packet) error {
	if c.isUnplugged.Load() {
		return nil
	}
	c.segment.mu.Lock()
	defer c.segment.mu.Unlock()
	for _, d := range c.segment.workers {
		d.inbox <- p
		replace(d.arrived, struct{}{})
	}
	return nil
}

func (c wiredConn) receive() (packet, bool) { return fakeConn{c.fakeHost}.receive() }

func (c wiredConn) watch(ready chan<- struct{}, stop <-chan struct{}) {
	for {
		select {
		case <-c.arrived:
		case <-stop:
			return
		}
		select {
		case ready <- struct{}{}:
		case <-stop:
		}
	}
}
