package failover

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/internal/testkit/hosttest"
)

// Checks run at multiples of 50 ms. The phases of a play begin between these instants, and each at another offset, so
// that no outcome depends on the order of simultaneous events.
const (
	firstStart  = 7 * time.Millisecond
	secondStart = 6713 * time.Millisecond
	warmUp      = 26011 * time.Millisecond
)

const (
	tick = 500 * time.Millisecond

	// aftermath is how long a fault lasts after its last step. It is longer than the hold of an isolation.
	aftermath = 85 * time.Second

	// recovery is how long the VIPs are watched after the fault has ended.
	recovery = 15 * time.Second

	// failoverLimit is for how long clients may get less than the other director would give.
	failoverLimit = 40 * time.Second

	// demandLimit is for how long a demand may be unmet.
	demandLimit = 15 * time.Second

	// restartTime is how long after a restart a director may still lose its VIPs because of it.
	restartTime = 10 * time.Second
)

// A worth measures what clients get.
type worth int

const (
	nothing worth = 0
	apology worth = 1
	served  worth = 8
)

// A flaw is a way in which a cell is not right.
type flaw string

const (
	lost         flaw = "lost service"
	needlessMove flaw = "needless move"
)

// An outcome is the result of a play.
type outcome struct {
	flaws []flaw
	story []string
}

// A play runs one cell, in virtual time.
type play struct {
	cell
	outcome
	lb1, lb2 *director
	vips     []*watchedVIP
	isHealed bool

	// began is the beginning of the fault, and elapsed the time from then until the last tick.
	began   time.Time
	elapsed time.Duration
}

// A watchedVIP records what the clients of one VIP get.
type watchedVIP struct {
	address string
	holder  *director

	// isShort is true while clients get less than they should, and shortFor adds up those times.
	isShort  bool
	shortFor time.Duration
}

func (c cell) play(t *testing.T) outcome {
	p := newPlay(t, c)
	time.Sleep(firstStart)
	p.lb1.start()
	defer func() {
		p.lb1.stop()
		// The last probes of peers must time out before virtual time ends.
		time.Sleep(time.Minute)
	}()
	time.Sleep(secondStart)
	p.lb2.start()
	defer func() { p.lb2.stop() }()
	time.Sleep(p.layout.stretch(warmUp))

	p.began = time.Now()
	for _, v := range p.vips {
		if p.holderOf(v) != p.lb1 || p.isShort(v, demand{}) {
			t.Fatalf("lb1 does not serve %s before the fault", v.address)
		}
	}
	p.takeSteps()
	p.watchFor(p.layout.stretch(aftermath))
	p.judgeService()
	p.heal()
	p.watchFor(p.layout.stretch(recovery))
	return p.outcome
}

func newPlay(t *testing.T, c cell) *play {
	peers := simnet.NewNetwork()
	newDirector := func(name, ip string, kernel *hosttest.LANKernel, policies []string) *director {
		network := cluster.Options{Host: peers.Host(netip.MustParseAddr(ip))}
		d := &director{t: t, name: name, layout: c.layout, kernel: kernel, network: network}
		d.install(policies)
		return d
	}
	first, second := hosttest.NewLAN()
	p := &play{
		cell: c,
		lb1:  newDirector("lb1", "10.0.0.2", first, c.layout.files),
		lb2:  newDirector("lb2", "10.0.0.3", second, c.layout.filesOfLB2()),
	}
	for _, address := range []string{mainVIP, otherVIP} {
		isUsed := slices.ContainsFunc(c.layout.services, func(s service) bool { return s.vip == address })
		if isUsed {
			p.vips = append(p.vips, &watchedVIP{address: address, holder: p.lb1})
		}
	}
	return p
}

func (p *play) takeSteps() {
	for _, s := range p.fault.steps {
		p.watchFor(p.timeOf(s.at) - p.elapsed)
		if s.on&lb1 != 0 {
			s.do(p.lb1)
		}
		if s.on&lb2 != 0 {
			s.do(p.lb2)
		}
	}
}

func (p *play) timeOf(s second) time.Duration {
	return p.layout.stretch(time.Duration(s) * time.Second)
}

func (p *play) heal() {
	p.tell("the fault ends")
	p.isHealed = true
	p.lb1.setCondition(anywhere, healthy)
	p.lb2.setCondition(anywhere, healthy)
}

func (p *play) watchFor(period time.Duration) {
	for range period / tick {
		// Commands and restarts take time, which must not shift the later steps.
		p.elapsed += tick
		time.Sleep(time.Until(p.began.Add(p.elapsed)))
		synctest.Wait()
		for _, v := range p.vips {
			p.watchHolder(v)
			if !p.isHealed {
				p.watchService(v)
			}
		}
	}
}

// holderOf returns nil unless exactly one director holds a VIP.
func (p *play) holderOf(v *watchedVIP) *director {
	isOnFirst, isOnSecond := p.lb1.holds(v.address), p.lb2.holds(v.address)
	switch {
	case isOnFirst == isOnSecond:
		return nil
	case isOnFirst:
		return p.lb1
	}
	return p.lb2
}

func (p *play) watchHolder(v *watchedVIP) {
	holder := p.holderOf(v)
	if holder == nil || holder == v.holder {
		return
	}
	p.tell("%s moves to %s", v.address, holder.name)
	if !p.justifiesMove(v.address, v.holder, holder) {
		p.note(needlessMove)
	}
	v.holder = holder
}

func (p *play) justifiesMove(vip string, from, to *director) bool {
	gain := to.worthAt(vip) - from.worthAt(vip)
	isOrdered := from.hasYielded || time.Since(from.startedAt) < restartTime
	gainedNetworks := to.networksReached() - from.networksReached()
	isPreferred := to == p.lb1 && p.layout.prefersLB1()
	isFailback := isPreferred && gain == nothing && gainedNetworks >= 0

	// A closed site is worth nothing on either director, but it should reopen on the one that reaches more.
	isPrecaution := p.fault.demand.isMet != nil && gainedNetworks > 0
	return gain > nothing || isOrdered || isFailback || isPrecaution
}

func (p *play) watchService(v *watchedVIP) {
	isShort := p.isShort(v, p.fault.demand)
	if isShort {
		v.shortFor += tick
	}
	if isShort == v.isShort {
		return
	}
	v.isShort = isShort
	if isShort {
		p.tell("%s falls short", v.address)
	} else {
		p.tell("%s is right again", v.address)
	}
}

// isShort reports whether the holder of a VIP fails a demand, or without one, gives less than the other director would.
func (p *play) isShort(v *watchedVIP, d demand) bool {
	holder := p.holderOf(v)
	switch {
	case holder == nil:
		return true
	case d.isMet != nil:
		isDue := p.elapsed > p.timeOf(d.from)
		return isDue && !d.isMet(holder)
	}
	return holder.worthAt(v.address) < max(p.lb1.worthAt(v.address), p.lb2.worthAt(v.address))
}

func (p *play) judgeService() {
	limit := failoverLimit
	if p.fault.demand.isMet != nil {
		limit = demandLimit
	}
	for _, v := range p.vips {
		if v.isShort || v.shortFor > p.layout.stretch(limit) {
			p.note(lost)
		}
	}
}

func (p *play) note(f flaw) {
	if !slices.Contains(p.flaws, f) {
		p.flaws = append(p.flaws, f)
	}
}

func (p *play) tell(format string, args ...any) {
	p.story = append(p.story, fmt.Sprintf("%v: %s", p.elapsed, fmt.Sprintf(format, args...)))
}

// worthAt adds up what the clients of a VIP would get from this director. After a yield that is nothing, because the
// operator is about to stop it.
func (d *director) worthAt(vip string) (sum worth) {
	if d.hasYielded && vip == mainVIP {
		return nothing
	}
	for _, s := range d.layout.services {
		if s.vip == vip {
			sum += d.worthOf(s)
		}
	}
	return sum
}

// worthOf judges a service by the IPVS table and the true conditions, and not by what the daemon believes.
func (d *director) worthOf(s service) (best worth) {
	if s.needs != "" && !d.reaches(s.needs) {
		return nothing
	}
	if !s.key.Addr.IsValid() {
		return served
	}
	table, err := d.kernel.Table(s.key)
	must(d.t, err)
	for _, entry := range table {
		for _, destination := range entry.Destinations {
			addr := destination.Addr.String()
			switch {
			case destination.Weight == 0 || !d.reaches(addr):
			case addr == sorryServer:
				best = apology
			default:
				return served
			}
		}
	}
	return best
}

func (d *director) networksReached() (count int) {
	for _, network := range []string{farmA, farmB, remote} {
		if d.reaches(network) {
			count++
		}
	}
	return count
}
