package vrrp

import (
	"maps"
	"net/netip"
	"slices"
	"time"
)

// A company has the last advert of each other director, which tells those that are alive, those that have stopped
// cleanly, and those that have crashed apart.
type company struct{ last map[netip.Addr]lastHeard }

type lastHeard struct {
	at         time.Time
	isFarewell bool
}

// hear notes an advert. Beyond maxFellows, it replaces the director that has been silent for longest.
func (c *company) hear(now time.Time, from netip.Addr, isFarewell bool) {
	if c.last == nil {
		c.last = map[netip.Addr]lastHeard{}
	}
	c.last[from] = lastHeard{now, isFarewell}
	if len(c.last) > maxFellows {
		byAge := func(a, b netip.Addr) int { return c.last[a].at.Compare(c.last[b].at) }
		delete(c.last, slices.MinFunc(slices.Collect(maps.Keys(c.last)), byAge))
	}
}

// An attendance has the other directors that are alive, and those that have stopped cleanly. Both are sorted.
type attendance struct{ Alive, Stopped []netip.Addr }

// attendance is empty beside keepalived, whose backups are silent.
func (in *instance) attendance(now time.Time) (a attendance) {
	if !in.m.greets {
		return a
	}
	for _, addr := range slices.SortedFunc(maps.Keys(in.company.last), netip.Addr.Compare) {
		switch last := in.company.last[addr]; {
		case last.isFarewell:
			a.Stopped = append(a.Stopped, addr)
		case !in.m.hasFallenSilent(now, last.at):
			a.Alive = append(a.Alive, addr)
		}
	}
	return a
}

// sayFarewell keeps the other directors from reporting this one as crashed.
func (in *instance) sayFarewell() {
	if in.socket == nil || !in.m.greets {
		return
	}
	self := in.site.self
	in.socket.sendTo(in.Spec, self, func(to netip.Addr) packet { return in.Spec.encodeFarewell(self, to) }) // if it fails, they do
}
