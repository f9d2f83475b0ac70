package vrrp

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// The loop of the worker follows the daemon's instructions, and steps each group when it is due. It never waits for the
// kernel: helpers do, and post their results to it.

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

// follow takes new instructions from the daemon.
func (l *loop) follow(latest instructions) {
	l.rewireAt = time.Now()
	if latest.Kind == runSpecs {
		l.forwarder = latest.Forwarder
		l.assign(latest.All)
	} else {
		l.leave(latest)
	}
}

// leave makes all instances hand over and stop.
func (l *loop) leave(last instructions) {
	l.leaving = true
	l.hasCrashed = last.Kind == leaveAfterCrash
	l.withdraws = last.Withdraw || l.forwarder == DaemonForwards
	for _, in := range l.instances {
		if in.end == continues {
			in.end = exits
		}
	}
}

// assign starts, updates and stops instances. One that has the interface and ID of an assignment, or else its name,
// keeps its state.
func (l *loop) assign(all []assignment) {
	next := make([]*instance, len(all))
	for i, a := range all {
		next[i] = l.takeInstance(a.Spec.isSameRouter)
	}
	for i, a := range all {
		if next[i] == nil {
			next[i] = l.takeInstance(a.Spec.hasSameTitle)
		}
		if next[i] == nil {
			next[i] = newInstance(l, a)
		} else {
			next[i].follow(a)
		}
	}

	undeclared := l.instances
	for _, in := range undeclared {
		in.end = removed
	}
	l.instances = append(next, undeclared...)
	l.groups = groupsOf(l.instances)
	l.hasNews = true
}

// takeInstance removes the first running instance whose spec matches from the list, and returns it or nil.
func (l *loop) takeInstance(matches func(Spec) bool) *instance {
	for i, in := range l.instances {
		if in.end == continues && matches(in.Spec) {
			l.instances = slices.Delete(l.instances, i, i+1)
			return in
		}
	}
	return nil
}

// dropFinished forgets the instances that have finished. Those that stop with the daemon stay for the last report.
func (l *loop) dropFinished() {
	l.groups = slices.DeleteFunc(l.groups, (*group).isOver)
	before := len(l.instances)
	l.instances = slices.DeleteFunc(l.instances, func(in *instance) bool { return in.end == removed && in.isOver() })
	if len(l.instances) < before {
		l.rewire(time.Now())
	}
}

// startHelpers starts the syncer, and the goroutine that watches the interfaces. Both run until ctx ends.
func (l *loop) startHelpers(ctx context.Context) {
	l.post = func(call func()) {
		select {
		case l.posted <- call:
		case <-ctx.Done():
		}
	}
	postLinks := func(all links, err error) {
		l.post(func() { l.noteLinks(all, err) })
	}
	postSyncProblem := func(problem string) {
		l.post(func() { l.noteSyncProblem(problem) })
	}
	l.helpers.Go(func() { l.net.watch(ctx, postLinks) })
	l.helpers.Go(func() { l.syncer.run(ctx, postSyncProblem) })
}

// noteLinks takes a reading of the interfaces. After an error, the previous reading stays in use.
func (l *loop) noteLinks(all links, err error) {
	l.rewireAt = time.Now()
	if err != nil {
		l.linkProblem = "read the interfaces: " + err.Error()
		return
	}
	for _, in := range l.instances {
		if in.Spec.isAffected(l.links, all) {
			in.repair()
		}
	}
	l.links = all
	l.hasLinks = true
	l.linkProblem = ""
}

func (l *loop) noteSyncProblem(problem string) {
	l.syncProblem = problem
	l.rewireAt = time.Now()
}

// updateSyncer passes the spec with [Spec.Sync] to the syncer. It waits for all adoptions, because which daemons may
// run depends on whether the director holds VIPs.
func (l *loop) updateSyncer() {
	var w syncWish
	for _, in := range l.instances {
		if in.hasHolder() && !in.adopted {
			return
		}
		if in.Spec.Sync != "" && in.end != removed {
			w = newSyncWish(in.Spec, l.links)
		}
	}
	if w != l.lastSyncWish {
		l.lastSyncWish = w
		replace(l.syncer.wishes, w)
	}
}

// runHolder runs the holder of an instance in a new goroutine.
func (l *loop) runHolder(in *instance, first wish) {
	h := newHolder(l.net, l.syncer)
	wishes := in.wishes
	lastPulse := l.links.lastRenewal(l.vips)
	postOutcome := func(o outcome) {
		l.post(func() { in.noteOutcome(o) })
	}
	l.helpers.Go(func() { h.run(first, lastPulse, wishes, postOutcome) })
}

// startProbes combines all waiting requests into one probe, because each probe takes [probeTimeout].
func (l *loop) startProbes() {
	if l.isProbing || len(l.probes) == 0 {
		return
	}
	requests := l.probes
	l.probes = map[*instance][]target{}
	l.isProbing = true

	var all []target
	for _, targets := range requests {
		all = append(all, targets...)
	}
	l.helpers.Go(func() {
		answers := l.net.probe(all)
		l.post(func() { l.noteAnswers(requests, answers) })
	})
}

func (l *loop) noteAnswers(requests map[*instance][]target, answers probeAnswers) {
	l.isProbing = false
	for in, targets := range requests {
		in.noteAnswers(time.Now(), targets, answers)
	}
}
