package vrrp

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func macOf(n byte) net.HardwareAddr { return net.HardwareAddr{2, 0, 0, 0, 0, n} }

// upLink returns a working interface with some addresses.
func upLink(name string, index int, prefixes ...string) link {
	l := link{name: name, index: index, up: true, mac: macOf(5)}
	for _, prefix := range prefixes {
		l.addrs = append(l.addrs, assigned{prefix: netip.MustParsePrefix(prefix)})
	}
	return l
}

func linksOf(all ...link) links {
	byName := map[string]link{}
	for _, l := range all {
		byName[l.name] = l
	}
	return links{byName: byName}
}

// A fakeHost is a network that records what it is asked to do, as texts such as "add route 10.2.0.0/24".
type fakeHost struct {
	simulated
	readings chan links
	inbox    chan packet
	arrived  chan struct{}

	mu       sync.Mutex
	calls    []string
	failures map[string]error
	rivals   []net.HardwareAddr
	lifetime time.Duration
}

func newFakeHost() *fakeHost {
	return &fakeHost{
		readings: make(chan links),
		inbox:    make(chan packet, 1),
		arrived:  make(chan struct{}),
		failures: map[string]error{},
	}
}

// call records a request, and returns the error that fail has set for it.
func (h *fakeHost) call(format string, args ...any) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	text := fmt.Sprintf(format, args...)
	h.calls = append(h.calls, text)
	return h.failures[text]
}

func (h *fakeHost) fail(call string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failures[call] = err
}

// takeCalls returns the recorded requests with a prefix, and forgets all.
func (h *fakeHost) takeCalls(prefix string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	var found []string
	for _, call := range h.calls {
		if strings.HasPrefix(call, prefix) {
			found = append(found, call)
		}
	}
	h.calls = nil
	return found
}

// setRivals sets the hosts that answer probes.
func (h *fakeHost) setRivals(all ...net.HardwareAddr) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rivals = all
}

// lastLifetime returns the lifetime of the setting that was added last.
func (h *fakeHost) lastLifetime() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lifetime
}

func (h *fakeHost) add(s setting, lifetime time.Duration) error {
	h.mu.Lock()
	h.lifetime = lifetime
	h.mu.Unlock()
	return h.call("add %v", s)
}

func (h *fakeHost) remove(s setting) error { return h.call("remove %v", s) }

func (h *fakeHost) raise(l link, o linkOption, value uint32) error {
	return h.call("set %s/%s=%d", l.name, o.name, value)
}

func (h *fakeHost) lookUp(name string) (link, error) { return upLink(name, 9), nil }

func (h *fakeHost) announce(l link, ip netip.Addr) error {
	return h.call("announce %v on %s", ip, l.name)
}

func (h *fakeHost) probe(all []target) probeAnswers {
	h.mu.Lock()
	defer h.mu.Unlock()
	answers := probeAnswers{}
	for _, t := range all {
		answers[t] = h.rivals
	}
	return answers
}

func (h *fakeHost) watch(ctx context.Context, publish func(links, error)) {
	for {
		select {
		case all := <-h.readings:
			publish(all, nil)
		case <-ctx.Done():
			return
		}
	}
}

func (h *fakeHost) open(key socketKey) (conn, error) { return fakeConn{h}, h.call("open %s", key.name) }

type fakeConn struct{ host *fakeHost }

func (c fakeConn) send(p packet) error {
	if p.isStanding() {
		return nil
	}
	return c.host.call("send %d to %v", p.body[priorityAt], p.to)
}

func (c fakeConn) receive() (packet, bool) {
	select {
	case p := <-c.host.inbox:
		return p, true
	default:
		return packet{}, false
	}
}

func (c fakeConn) watch(ready chan<- struct{}, stop <-chan struct{}) {
	for {
		select {
		case <-c.host.arrived:
			ready <- struct{}{}
		case <-stop:
			return
		}
	}
}

// A testWorker runs a loop on a fakeHost that has the address 10.0.0.2 on eth0. The test takes the part of the daemon.
type testWorker struct {
	*fakeHost
	input      chan instructions
	lastReport atomic.Pointer[report]
	lastEvent  atomic.Pointer[event]
}

// withWorker runs a test in virtual time.
func withWorker(t *testing.T, test func(*testing.T, *testWorker)) {
	synctest.Test(t, func(t *testing.T) {
		w := &testWorker{fakeHost: newFakeHost(), input: make(chan instructions)}
		reports := make(chan report)
		var running sync.WaitGroup
		running.Go(func() {
			defer close(reports)
			newLoop(w.fakeHost).run(w.input, nil, reports)
		})
		running.Go(func() {
			for r := range reports {
				w.lastReport.Store(&r)
				for _, e := range r.Events {
					w.lastEvent.Store(&e)
				}
			}
		})
		w.setLinks(upLink("eth0", 2, "10.0.0.2/24"))

		test(t, w)

		w.input <- instructions{Kind: leaveVIPs}
		running.Wait()
	})
}

// declare gives the worker specs for which the director is eligible.
func (w *testWorker) declare(specs ...Spec) {
	var all []assignment
	for _, spec := range specs {
		all = append(all, assignment{Spec: spec, Fitness: eligibility{Known: true}})
	}
	w.input <- instructions{All: all}
	synctest.Wait()
}

// becomeMaster declares a spec, waits for the takeover and its announcements, and forgets their requests.
func (w *testWorker) becomeMaster(spec Spec) {
	w.declare(spec)
	pass(10 * time.Second)
	w.takeCalls("")
}

func (w *testWorker) setLinks(all ...link) {
	w.readings <- linksOf(all...)
	synctest.Wait()
}

// hear delivers an advert of the director 10.0.0.3.
func (w *testWorker) hear(spec Spec, priority uint8) {
	w.inbox <- spec.encode(host(3), host(2), priority)
	w.arrived <- struct{}{}
	synctest.Wait()
}

// status returns what the worker has last reported of its first spec.
func (w *testWorker) status() Status { return w.lastReport.Load().All[0].Status }

func (w *testWorker) problems() string { return strings.Join(w.status().Problems, "\n") }

// pass lets virtual time pass, and waits for all that is due.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}
