package vrrp

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// maxEvents is how many events wait for the daemon. Beyond it the oldest are lost, so the last one is true.
const maxEvents = 4096

// A loop runs all instances of a worker.
type loop struct {
	net     network
	helpers sync.WaitGroup
	news    chan func()       // from the helpers, to be called by the loop
	tell    func(note func()) // sends to news, unless the loop has ended
	packets chan struct{}     // some wait in a socket

	instances []*instance // the declared ones by name, then those that were removed
	groups    []*group
	leaving   bool
	withdraws bool // see [Options.WithdrawAtEnd]

	links       links
	hasLinks    bool
	linkProblem string
	sockets     map[socketKey]*sharedSocket
	rewireAt    time.Time // zero: nothing has changed, and all sockets are open

	virtual map[netip.Addr]bool // the addresses of all instances
	pulsed  time.Time           // see pulseEvery

	probes  map[*instance][]target // that wait for the prober
	probing bool

	syncer      *syncer
	syncWished  syncWish
	syncProblem string

	events  []event
	hasNews bool // for the daemon
}

func newLoop(net network) *loop {
	return &loop{
		net: net, news: make(chan func()), packets: make(chan struct{}),
		sockets: map[socketKey]*sharedSocket{}, probes: map[*instance][]target{}, syncer: newSyncer(net),
	}
}

// run returns nil when it has left, and an error from failed at once.
func (l *loop) run(input <-chan orders, failed <-chan error, reports chan<- report) error {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	l.startHelpers(ctx)
	timer := time.NewTimer(0)
	for {
		wait, packets := l.turn(time.Now())
		if l.leaving && len(l.groups) == 0 {
			break
		}
		timer.Reset(wait)
		var next report
		var toDaemon chan<- report
		if l.hasNews {
			next, toDaemon = l.report(), reports
		}
		select {
		case o := <-input:
			l.follow(o)
		case err := <-failed:
			if err != nil {
				return err
			}
		case note := <-l.news:
			note()
		case toDaemon <- next:
			l.events, l.hasNews = nil, false
		case <-packets:
		case <-timer.C:
		}
	}
	reports <- l.report()
	stop()
	for _, s := range l.sockets {
		close(s.stop)
	}
	l.helpers.Wait()
	return nil
}

func (l *loop) startHelpers(ctx context.Context) {
	l.tell = func(note func()) {
		select {
		case l.news <- note:
		case <-ctx.Done():
		}
	}
	l.helpers.Go(func() {
		l.net.watch(ctx, func(all links, err error) { l.tell(func() { l.noteLinks(all, err) }) })
	})
	l.helpers.Go(func() {
		l.syncer.run(ctx, func(problem string) { l.tell(func() { l.syncProblem, l.rewireAt = problem, time.Now() }) })
	})
}

// turn does all that is due. It returns how long to wait at most, and for which packets.
func (l *loop) turn(now time.Time) (wait time.Duration, packets <-chan struct{}) {
	if !l.hasLinks && l.linkProblem == "" {
		return time.Hour, nil
	}
	if !l.rewireAt.IsZero() && !now.Before(l.rewireAt) {
		l.rewire(now)
	}
	flooded := false
	for _, s := range l.sockets { // before the timers, or a backup that ran late would take over
		flooded = s.deliver(now) || flooded
	}
	next := now.Add(time.Hour)
	for _, g := range l.groups {
		if !now.Before(g.due) {
			g.step(now)
		}
		next = earlier(next, g.due)
	}
	l.dropFinished()
	l.wishSync()
	l.startProbes()
	if flooded {
		return min(time.Until(next), floodPause), nil
	}
	return time.Until(next), l.packets
}

// rewire makes the instances follow the specs and the interfaces.
func (l *loop) rewire(now time.Time) {
	l.virtual = map[netip.Addr]bool{}
	for _, in := range l.instances {
		for _, a := range in.Spec.Addresses {
			l.virtual[a.Prefix.Addr()] = true
		}
	}
	for _, in := range l.instances {
		in.survey(l.links, l.virtual)
		in.wakeUp()
	}
	l.rewireAt = time.Time{}
	if !l.connect() {
		l.rewireAt = now.Add(time.Second)
	}
}

// noteLinks takes a reading of the interfaces. After an error, the last one counts.
func (l *loop) noteLinks(all links, err error) {
	l.linkProblem, l.rewireAt = "", time.Now()
	if err != nil {
		l.linkProblem = "read the interfaces: " + err.Error()
		return
	}
	for _, in := range l.instances {
		if in.Spec.isAffected(l.links, all) {
			in.repair()
		}
	}
	l.links, l.hasLinks = all, true
}

func (l *loop) startHolder(in *instance, first wish) {
	h := &holder{net: l.net, syncer: l.syncer, protected: map[int]bool{}}
	wishes, lastPulse := in.wishes, l.links.lastRenewal(l.virtual)
	l.helpers.Go(func() {
		h.run(first, lastPulse, wishes, func(o outcome) { l.tell(func() { in.noteOutcome(o) }) })
	})
}

// startProbes does all probes that wait at once, because each takes a tenth of a second.
func (l *loop) startProbes() {
	if l.probing || len(l.probes) == 0 {
		return
	}
	probes := l.probes
	l.probes, l.probing = map[*instance][]target{}, true
	var all []target
	for _, targets := range probes {
		all = append(all, targets...)
	}
	l.helpers.Go(func() {
		answers := l.net.probe(all)
		l.tell(func() { l.noteAnswers(probes, answers) })
	})
}

func (l *loop) noteAnswers(probes map[*instance][]target, answers map[target][]net.HardwareAddr) {
	l.probing = false
	for in, asked := range probes {
		in.noteAnswers(time.Now(), asked, answers)
	}
}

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
		if in.end != removed && in.last.Status.Name != "" {
			r.All = append(r.All, in.last)
		}
	}
	return r
}
