package vrrp

import "time"

const (
	// A pulse is an extra renewal of the VIPs of any one instance, mostly together with an advert. The kernel records
	// its time, from which the next process learns when this one fell silent. Pulses are at least pulseEvery apart.
	pulseEvery = 500 * time.Millisecond

	// Each VIP is renewed several times in its lifetime. A shorter lifetime than minLifetime, or none, counts as that.
	renewalsPerLifetime = 4
	minLifetime         = 5 * time.Second
)

// holding is an instance's side of the exchange with its holder.
type holding struct {
	// wishes is nil until the holder has been started. closed is true once it has been sent its last wish.
	wishes chan wish
	closed bool

	// lastWish was sent at wishedAt. Clearing that time makes a renewal due.
	lastWish wish
	wishedAt time.Time

	// adopted is true once the holder has reported what it found in the kernel. outcome is its latest report.
	adopted bool
	outcome outcome
}

func (h *holding) hasHolder() bool { return h.wishes != nil }

func (h *holding) acceptsWishes() bool { return h.adopted && !h.closed }

// stopHolder makes the holder exit after it has followed the last wish.
func (h *holding) stopHolder() {
	h.closed = true
	close(h.wishes)
}

// startHolder does nothing until the interfaces are known, nor while the only address of the interface is declared as a
// VIP. That is probably the director's own address, which the holder would adopt and later remove.
func (in *instance) startHolder() {
	if !in.loop.hasLinks || in.site.lacksOwnAddress {
		return
	}
	in.wishes = make(chan wish, 1)
	in.loop.runHolder(in, wish{spec: in.Spec, links: in.loop.links, holds: in.Inherited.HoldsUnseen})
}

// noteOutcome takes a report of the holder. The first one gives the machine its initial state.
func (in *instance) noteOutcome(o outcome) {
	if !in.adopted {
		in.adopted = true
		in.machine.holds = o.holds
		in.lastWish.holds = o.holds
	} else if o.holds != in.outcome.holds {
		in.since = time.Now()
		in.moves++
	}
	in.outcome = o
	in.wakeUp()
}

// updateHolder sends the holder a wish if something has changed, or if a renewal is due.
func (in *instance) updateHolder(now time.Time) {
	w := in.currentWish(now)
	in.machine.out.announce = false

	hasVIPs := w.holds && len(in.Spec.Addresses) > 0
	isPulse := hasVIPs && now.Sub(in.loop.pulsedAt) >= pulseEvery
	if isPulse {
		in.loop.pulsedAt = now
	}
	if isPulse || w.differsFrom(in.lastWish) || in.isRenewalDue(now) {
		in.lastWish = w
		in.wishedAt = now
		replace(in.wishes, w)
	}
}

// currentWish returns what the machine wants of the kernel.
func (in *instance) currentWish(now time.Time) wish {
	m := &in.machine
	w := wish{spec: in.Spec, links: in.loop.links, holds: m.holds, announcements: in.lastWish.announcements}
	w.lifetime = in.loop.forwarder.lifetime(in.Spec, m.hasPeer(now))
	if in.loop.forwarder == DaemonForwards && in.hasLeftElection() {
		w.lifetime = lastLifetimeInEverys * in.Spec.Every
	}
	if m.out.announce {
		w.announcements++
	}
	return w
}

// isRenewalDue reports whether it is time to renew the VIPs, or to retry what has failed.
func (in *instance) isRenewalDue(now time.Time) bool {
	hasWork := in.machine.holds || in.outcome.rejection != "" || in.outcome.problem != ""
	interval := max(in.Spec.Lifetime, minLifetime) / renewalsPerLifetime
	return hasWork && now.Sub(in.wishedAt) >= interval
}

// replace sends to a channel of capacity 1 without blocking, and discards a value that has not been received. Only one
// goroutine may send to the channel.
func replace[T any](c chan T, value T) {
	select {
	case <-c:
	default:
	}
	c <- value
}
