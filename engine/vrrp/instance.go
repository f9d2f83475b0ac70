package vrrp

import (
	"cmp"
	"net/netip"
	"time"
)

const (
	// pulseEvery is the least time between two renewals of some address. They mostly come with an advert, so the
	// next process can tell from the kernel when this one fell silent.
	pulseEvery = 500 * time.Millisecond

	// Each address is renewed so many times in its lifetime, or else in the shortest one.
	renewals    = 4
	minLifetime = 5 * time.Second
)

const awaitsResults = "waiting for the first results"

// An ending is why an instance ends.
type ending int

const (
	continues ending = iota
	exits            // with the daemon; addresses that no director takes stay
	removed          // no policy declares it any more; its addresses go in any case
)

// An instance runs one spec, and outlives reloads. Only the loop uses it.
type instance struct {
	order
	loop  *loop
	group *group
	end   ending

	site    site
	socket  *sharedSocket // nil: adverts cannot pass
	inbox   []advert
	fitness fitness // with that of its group
	m       machine
	speaks  bool // m is running
	lookout lookout
	company company

	wishes  chan wish // nil until the holder runs
	wished  wish
	renewed time.Time // zero: the holder needs a new wish
	closed  bool      // it has had its last one
	adopted bool
	outcome outcome

	account
}

func newInstance(l *loop, o order) *instance {
	in := &instance{order: o, loop: l, account: account{since: time.Now(), toldFit: true}}
	in.m.claim.open = o.Claimed
	return in
}

// follow takes a new order.
func (in *instance) follow(o order) {
	if !in.Spec.hasSameData(o.Spec) {
		in.repair()
	}
	in.order = o
}

// repair restores what the kernel and the neighbours may have lost.
func (in *instance) repair() {
	in.renewed = time.Time{}
	if in.speaks && in.m.role == master {
		in.m.announce(time.Now())
	}
}

// wakeUp makes the next turn of the loop step the instance.
func (in *instance) wakeUp() { in.group.due = time.Time{} }

func (in *instance) ownFitness() fitness {
	f := in.Fitness
	f.Unfit = cmp.Or(in.Yield.text(), in.obstacle(), in.outcome.cannotAdd, f.Unfit)
	return f
}

// obstacle returns why the interfaces keep the director from serving, or "".
func (in *instance) obstacle() string {
	switch {
	case in.site.down != "" || in.Spec.ID == 0 || in.socket != nil || in.isDeaf():
		return in.site.down
	case in.site.mute != "":
		return in.site.mute
	}
	return "it cannot send advertisements"
}

// isDeaf reports whether the instance runs without adverts. They have an interface of their own, such as a
// direct cable, which loses its carrier when the other director loses power.
func (in *instance) isDeaf() bool {
	isDispensable := in.Spec.IgnoresLink || len(in.Spec.Addresses) > 0 && !in.Spec.hasAddressOn(in.Spec.Interface)
	return in.site.mute != "" && in.site.down == "" && isDispensable
}

// decide passes all news to the machine.
func (in *instance) decide(now time.Time, f fitness) {
	inbox := in.inbox
	in.inbox, in.fitness = in.inbox[:0], f
	if !in.adopted || in.closed {
		return
	}
	if in.Spec.ID == 0 {
		in.holdWhileFit()
		return
	}
	m := &in.m
	m.rules = in.Spec.rules(in.site.self)
	if in.socket == nil && !in.isDeaf() {
		in.speaks = false
		m.stop(in.obstacle())
		return
	}
	m.setFitness(now, f)
	if f.Barred {
		in.speaks = false
		m.resign(f.Unfit)
		return
	}
	if f.Unproven && !in.speaks && !m.holds { // a restart or a reload must not move the addresses
		m.stop(awaitsResults)
		return
	}
	if !in.speaks {
		in.beginToSpeak(now)
	}
	m.wake(now)
	for _, a := range inbox {
		m.receive(now, a)
	}
	if in.end != continues && m.role < leaving {
		m.leave(now)
	}
}

func (in *instance) beginToSpeak(now time.Time) {
	in.speaks = true
	if in.m.holds {
		in.m.resume(now, in.outcome.silence)
	} else {
		in.m.start(now)
	}
}

// holdWhileFit is all that an instance without VRRP decides.
func (in *instance) holdWhileFit() {
	m, f := &in.m, in.fitness
	switch {
	case in.loop.withdraws:
		m.stop("the daemon is stopping and deleting its virtual servers")
	case f.Unfit != "":
		m.stop(f.Unfit)
	case f.Known:
		m.role, m.holds, m.reason = master, true, "it is eligible"
	default:
		m.role, m.reason = backup, awaitsResults
	}
}

// act carries out what the machine wants.
func (in *instance) act(now time.Time) {
	switch {
	case in.wishes == nil:
		in.adopt()
	case in.adopted && !in.closed:
		in.lookAround(now)
		in.wish(now)
		in.advertise(now)
		if in.closed {
			in.sayFarewell()
		}
	}
	in.giveAccount(now)
}

// adopt starts the holder, unless the director's only address on the interface is declared as a virtual one.
// That could well be its own, which it would lose.
func (in *instance) adopt() {
	if !in.loop.hasLinks || in.site.lacksOwnAddress {
		return
	}
	in.wishes = make(chan wish, 1)
	in.loop.startHolder(in, wish{spec: in.Spec, links: in.loop.links})
}

// noteOutcome takes a report of the holder.
func (in *instance) noteOutcome(o outcome) {
	if !in.adopted {
		in.adopted, in.m.holds, in.wished.holds = true, o.holds, o.holds
	} else if o.holds != in.outcome.holds {
		in.since = time.Now()
		in.moves++
	}
	in.outcome = o
	in.wakeUp()
}

func (in *instance) isOver() bool {
	return in.end != continues && (in.wishes == nil || in.outcome.done)
}

// wish tells the holder what has changed, and has it renew the addresses.
func (in *instance) wish(now time.Time) {
	m := &in.m
	isLast := in.end != continues && (!in.speaks || m.role == ended)
	if isLast && in.end == removed {
		m.holds, m.reason = false, "it is no longer declared"
	}
	w := wish{spec: in.Spec, links: in.loop.links, holds: m.holds, announcements: in.wished.announcements}
	if in.Spec.ID == 0 || m.hasPeer(now) {
		w.lifetime = in.Spec.Lifetime
	}
	if m.out.announce {
		m.out.announce = false
		w.announcements++
	}
	hasWork := w.holds || in.outcome.cannotAdd != "" || in.outcome.problem != ""
	differs := w.holds != in.wished.holds || w.lifetime != in.wished.lifetime || w.announcements != in.wished.announcements
	isPulse := w.holds && len(in.Spec.Addresses) > 0 && now.Sub(in.loop.pulsed) >= pulseEvery
	isDue := now.Sub(in.renewed) >= max(in.Spec.Lifetime, minLifetime)/renewals
	if isPulse {
		in.loop.pulsed = now
	}
	if differs || isPulse || hasWork && isDue {
		in.wished, in.renewed = w, now
		replace(in.wishes, w)
	}
	if isLast {
		in.closed, in.speaks = true, false
		close(in.wishes)
	}
}

// advertise sends the adverts of the machine. Those of a new master wait until it has the addresses, because
// they make the old one let go.
func (in *instance) advertise(now time.Time) {
	m := &in.m
	if len(m.out.adverts) == 0 || m.holds && !in.outcome.holds {
		return
	}
	priorities := m.out.adverts
	m.out.adverts = nil
	if in.socket == nil {
		return
	}
	self, problem := in.site.self, ""
	for _, priority := range priorities {
		problem = in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encode(self, to, priority) })
	}
	in.sent = now
	in.report(sendProblem, problem)
}

// next returns when the instance has something to do.
func (in *instance) next(now time.Time) time.Time {
	if !in.speaks {
		return now.Add(time.Second)
	}
	return in.lookout.before(in.m.next(now))
}

// replace leaves a value in a channel with room for one, in place of one that was not received. Only one
// goroutine may send to it.
func replace[T any](c chan T, value T) {
	select {
	case <-c:
	default:
	}
	c <- value
}
