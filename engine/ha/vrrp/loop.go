package vrrp

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// maxEvents is how many events can wait for the daemon. The oldest are dropped, so that the last one stays true.
	maxEvents = 4096

	// idleWait is how long the loop sleeps if nothing is planned.
	idleWait = time.Hour

	// reconnectDelay is the time between attempts to open a socket.
	reconnectDelay = time.Second
)

// A loop runs all instances of a worker in one goroutine. It leaves everything that can block to helper goroutines.
type loop struct {
	net     network
	helpers sync.WaitGroup

	// A helper uses post to have the loop call a function. It sends to posted, unless the loop has ended.
	post   func(call func())
	posted chan func()

	// instances has the declared ones sorted by name, followed by the removed ones that have not finished.
	instances []*instance
	groups    []*group

	// vips has the addresses of all instances. pulsedAt is the time of the last pulse; see [pulseEvery].
	vips     map[netip.Addr]bool
	pulsedAt time.Time

	forwarder Forwarder

	// leaving is true once the daemon is stopping, or has crashed. withdraws is then true if traffic ends too.
	leaving    bool
	hasCrashed bool
	withdraws  bool

	// links is the last successful reading of the interfaces, if hasLinks is true.
	links       links
	hasLinks    bool
	linkProblem string

	// packets receives a value when a socket is readable.
	sockets map[socketKey]*sharedSocket
	packets chan struct{}

	// rewireAt is when to call rewire. It is zero if nothing has changed, and all sockets are open.
	rewireAt time.Time

	// probes has the requests that wait until no probe is running.
	probes    map[*instance][]target
	isProbing bool

	syncer       *syncer
	lastSyncWish syncWish
	syncProblem  string

	// hasNews is true if the daemon needs a report, which will include the events.
	hasNews bool
	events  []event
}

func newLoop(net network) *loop {
	return &loop{
		net:     net,
		posted:  make(chan func()),
		sockets: map[socketKey]*sharedSocket{},
		packets: make(chan struct{}),
		probes:  map[*instance][]target{},
		syncer:  newSyncer(net),
	}
}

// run follows the daemon's instructions until it has been told to leave, and all instances have finished. If failed
// delivers an error, run returns that immediately and leaves the VIPs as they are.
func (l *loop) run(input <-chan instructions, failed <-chan error, reports chan<- report) error {
	ctx, stopHelpers := context.WithCancel(context.Background())
	defer stopHelpers()
	l.startHelpers(ctx)
	if err := l.serve(input, failed, reports); err != nil {
		return err
	}

	reports <- l.report()
	stopHelpers()
	for _, s := range l.sockets {
		close(s.stop)
	}
	l.helpers.Wait()
	return nil
}

// serve takes a turn whenever something has happened or is due.
func (l *loop) serve(input <-chan instructions, failed <-chan error, reports chan<- report) error {
	timer := time.NewTimer(0)
	for {
		wait, packets := l.turn(time.Now())
		if l.leaving && len(l.groups) == 0 {
			return nil
		}
		timer.Reset(wait)

		// Without news, toDaemon stays nil, which disables its case.
		var news report
		var toDaemon chan<- report
		if l.hasNews {
			news = l.report()
			toDaemon = reports
		}
		select {
		case latest := <-input:
			l.follow(latest)
		case err := <-failed:
			if err != nil {
				return err
			}
		case call := <-l.posted:
			call()
		case toDaemon <- news:
			l.events = nil
			l.hasNews = false
		case <-packets:
		case <-timer.C:
		}
	}
}

// turn does all that is due. It returns how long to wait at most, and the channel on which packets end the wait. That
// is nil during a flood.
func (l *loop) turn(now time.Time) (wait time.Duration, packets <-chan struct{}) {
	awaitsLinks := !l.hasLinks && l.linkProblem == ""
	if awaitsLinks {
		return idleWait, nil
	}
	if !l.rewireAt.IsZero() && !now.Before(l.rewireAt) {
		l.rewire(now)
	}

	// Adverts are delivered before timers expire. Otherwise, a backup that runs late would take over.
	isFlooded := l.deliverAdverts(now)
	next := l.stepGroups(now)
	l.dropFinished()
	l.updateSyncer()
	l.startProbes()
	if isFlooded {
		return min(time.Until(next), floodPause), nil
	}
	return time.Until(next), l.packets
}

// stepGroups steps the groups that are due, and returns when the next one is.
func (l *loop) stepGroups(now time.Time) time.Time {
	next := now.Add(idleWait)
	for _, g := range l.groups {
		if !now.Before(g.due) {
			g.step(now)
		}
		next = earlier(next, g.due)
	}
	return next
}

// rewire updates the sites and the sockets of all instances after the specs or the interfaces have changed.
func (l *loop) rewire(now time.Time) {
	l.vips = map[netip.Addr]bool{}
	for _, in := range l.instances {
		for _, a := range in.Spec.Addresses {
			l.vips[a.Prefix.Addr()] = true
		}
	}
	for _, in := range l.instances {
		in.site.update(in.Spec, l.links, l.vips)
		in.wakeUp()
	}

	l.rewireAt = time.Time{}
	areAllOpen := l.assignSockets()
	if !areAllOpen {
		l.rewireAt = now.Add(reconnectDelay)
	}
}

// record queues an event for the daemon.
func (l *loop) record(e event) {
	if len(l.events) == maxEvents {
		l.events = l.events[1:]
	}
	l.events = append(l.events, e)
	l.hasNews = true
}

func (l *loop) report() report {
	r := report{Events: slices.Clip(l.events)}
	for _, in := range l.instances {
		hasSnapshot := in.lastSnapshot.Status.Name != ""
		if hasSnapshot && in.end != removed {
			r.All = append(r.All, in.lastSnapshot)
		}
	}
	return r
}
