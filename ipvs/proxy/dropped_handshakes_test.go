package proxy

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/checks/servertest"
)

// The queue has a limit, so it alone cannot show an outage on a site that still serves more clients than it holds.
func TestClientsThatFindTheQueueFullFail(t *testing.T) {
	const capacity = 2
	for _, c := range []struct {
		name                string
		served, dropped     int // in each period
		isAtLimit, isOutage bool
	}{
		{name: "most are dropped", served: capacity, dropped: 3, isAtLimit: true, isOutage: true},
		{name: "most are served", served: 1000, dropped: 3, isAtLimit: true},
		{name: "the proxy has files left", served: capacity, dropped: 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRig(t)
			defer r.start()
			r.files.connections.Store(0)
			r.fillQueue(capacity)

			for range visits {
				r.clock.Add(periodSeconds)
				for range c.served {
					r.service.noteServed(r.second())
				}
				if c.isAtLimit {
					r.accept(r.service.firstListener())
				}
				for range c.dropped {
					r.dialInVain()
				}
				r.service.judgeDrops(false, r.second())
			}

			got := r.service.report(r.second())
			if strings.Contains(got.Outage, "open files") != c.isOutage {
				t.Errorf("got %+v, want an outage: %v", got, c.isOutage)
			}
		})
	}
}

// fillQueue shortens the queue of the listener, and fills it with clients.
func (r *rig) fillQueue(capacity int) {
	r.t.Helper()
	l := r.service.firstListener()
	err := unix.Listen(l.fd, capacity-1) // The kernel queues one more than it is told to.
	if err != nil {
		r.t.Fatal(err)
	}
	for range capacity {
		r.dial()
	}
	servertest.Await(r.t, func() error { return servertest.Want(l.queued() == capacity, "the handshakes are incomplete") })
}

// dialInVain begins a handshake, and gives up once the kernel has dropped it.
func (r *rig) dialInVain() {
	r.t.Helper()
	l := r.service.firstListener()
	before := l.drops()
	fd, _, errno := connectNow(l.addr)
	if errno != 0 {
		r.t.Fatal(errno)
	}
	defer unix.Close(int(fd))
	servertest.Await(r.t, func() error { return servertest.Want(l.drops() > before, "the kernel has dropped nothing") })
}
