package vrrp

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

// An instance keeps each valid advert for its next step, and reports invalid ones. The last packet of each director,
// which may be a farewell, tells a clean stop from a crash.

// complaintTime is how long a problem with adverts stays open. It also limits how often an invalid one is reported.
const complaintTime = time.Minute

// A complaint is a problem with the adverts of another director.
type complaint struct {
	about netip.Addr
	until time.Time
}

// receive keeps the advert in a packet for the next step. It returns false if the packet is ignored.
func (in *instance) receive(now time.Time, p packet) bool {
	if p.from == in.site.self {
		return false
	}
	a, err := in.Spec.decode(p)
	if err != nil {
		in.noteIgnored(now, p.from, err)
		return false
	}

	if p.isStanding() || p.isBarred() {
		// A farewell ends no standing, because the kernel of a master that has stopped goes on serving.
		in.standings.hear(now, a, in.groupEligibility)
	}
	if p.isStanding() {
		// The advert that follows wakes the instance.
		return true
	}

	in.noteDifference(now, a.from, in.Spec.difference(p, a))
	isFarewell := p.isFarewell()
	in.roster.hear(now, a.from, isFarewell)
	in.vacancyWatch.hear(now, a)
	if a.priority != noPriority {
		in.holderSearch = holderSearch{}
	}
	if !isFarewell && !p.isBarred() {
		in.inbox = append(in.inbox, in.standings.withStanding(a))
	}
	in.wakeUp()
	return true
}

// noteIgnored reports an invalid packet, unless one is being reported already, so that a flood causes few events.
func (in *instance) noteIgnored(now time.Time, from netip.Addr, reason error) {
	if errors.Is(reason, errOtherID) || now.Before(in.ignored.until) {
		return
	}
	in.ignored = complaint{about: from, until: now.Add(complaintTime)}
	in.setProblem(advertProblem, fmt.Sprintf("ignored an advert from %v: %v", from, reason))
	in.wakeUp()
}

// noteDifference reports one director at a time, until its adverts agree or end.
func (in *instance) noteDifference(now time.Time, from netip.Addr, difference string) {
	if in.problems[differenceProblem] != "" && from != in.differing.about {
		return
	}
	in.differing = complaint{about: from, until: now.Add(complaintTime)}
	in.setProblem(differenceProblem, difference)
}

func (in *instance) endComplaints(now time.Time) {
	if !now.Before(in.ignored.until) {
		in.setProblem(advertProblem, "")
	}
	if !now.Before(in.differing.until) {
		in.setProblem(differenceProblem, "")
	}
}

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
