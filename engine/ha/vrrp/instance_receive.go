package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"time"
)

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
