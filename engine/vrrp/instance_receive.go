package vrrp

import (
	"errors"
	"fmt"
	"net/netip"
	"time"
)

// complainEvery is how often an advert that is wrong or differs is reported, and for how long.
const complainEvery = time.Minute

// A complaint is a problem with the adverts of another director.
type complaint struct {
	about netip.Addr
	until time.Time
}

// receive keeps an advert for the next step, and reports whether the packet was one.
func (in *instance) receive(now time.Time, p packet) bool {
	if p.from == in.site.self {
		return false
	}
	a, err := in.Spec.decode(p)
	if err != nil {
		if !errors.Is(err, errOtherID) && !now.Before(in.ignored.until) {
			in.ignored = complaint{p.from, now.Add(complainEvery)}
			in.report(advertProblem, fmt.Sprintf("ignored an advert from %v: %v", p.from, err))
			in.wakeUp()
		}
		return false
	}
	in.noteDifference(now, a.from, in.Spec.difference(p, a))
	in.company.hear(now, a.from, p.isFarewell())
	if !p.isFarewell() {
		in.inbox = append(in.inbox, a)
	}
	in.wakeUp()
	return true
}

// noteDifference reports one director at a time, until its adverts agree or end.
func (in *instance) noteDifference(now time.Time, from netip.Addr, difference string) {
	if in.problems[differenceProblem] != "" && from != in.differing.about {
		return
	}
	in.differing = complaint{from, now.Add(complainEvery)}
	in.report(differenceProblem, difference)
}

func (in *instance) endComplaints(now time.Time) {
	if !now.Before(in.ignored.until) {
		in.report(advertProblem, "")
	}
	if !now.Before(in.differing.until) {
		in.report(differenceProblem, "")
	}
}
