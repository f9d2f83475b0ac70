package vrrp

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

// A roster remembers the last advert of each other director. That shows whether it is alive, has stopped cleanly or has
// crashed.
type roster struct {
	last map[netip.Addr]lastHeard

	// saidBarredAt is when this director last sent the [barredMark].
	saidBarredAt time.Time
}

type lastHeard struct {
	at         time.Time
	isFarewell bool
}

// hear records an advert. Beyond maxOthers directors, it forgets the one that has been silent for longest.
func (r *roster) hear(now time.Time, from netip.Addr, isFarewell bool) {
	if r.last == nil {
		r.last = map[netip.Addr]lastHeard{}
	}
	r.last[from] = lastHeard{at: now, isFarewell: isFarewell}
	if len(r.last) > maxOthers {
		byTime := func(a, b netip.Addr) int { return r.last[a].at.Compare(r.last[b].at) }
		oldest := slices.MinFunc(r.directors(), byTime)
		delete(r.last, oldest)
	}
}

func (r *roster) directors() []netip.Addr {
	return slices.SortedFunc(maps.Keys(r.last), netip.Addr.Compare)
}

// An attendance has the other directors that are alive, and those that have stopped cleanly. Both are sorted.
type attendance struct{ Alive, Stopped []netip.Addr }

// attendance returns what is known of the other directors. It is empty if they may run keepalived, whose backups are
// silent.
func (in *instance) attendance(now time.Time) attendance {
	var others attendance
	if !in.machine.greets {
		return others
	}
	for _, addr := range in.roster.directors() {
		last := in.roster.last[addr]
		if last.isFarewell {
			others.Stopped = append(others.Stopped, addr)
		} else if !in.machine.hasFallenSilent(now, last.at) {
			others.Alive = append(others.Alive, addr)
		}
	}
	return others
}

// sayFarewell keeps the other directors from reporting this one as crashed. A failure is ignored, since their report is
// its only consequence.
func (in *instance) sayFarewell() {
	if in.socket == nil || !in.machine.greets || in.loop.hasCrashed {
		return
	}
	self := in.site.self
	in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encodeFarewell(self, to) })
}

// sayBarred does the same for a director that stays out of the election, and so sends no greetings.
func (in *instance) sayBarred(now time.Time) {
	isDue := now.Sub(in.roster.saidBarredAt) >= in.machine.greetEvery()
	if in.isElecting || in.socket == nil || !in.machine.greets || !isDue {
		return
	}
	in.roster.saidBarredAt = now
	self := in.site.self
	in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encodeBarred(self, to) })
}

// sayFailed precedes the resignation of a dead or frozen proxy, so that the next master reports an unplanned failover.
func (in *instance) sayFailed() {
	if !in.loop.hasCrashed && in.Fitness.Freeze == notFrozen {
		return
	}
	self := in.site.self
	in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encodeWith(self, to, noPriority, failedMark) })
}
