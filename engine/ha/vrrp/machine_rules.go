package vrrp

import (
	"cmp"
	"net/netip"
	"time"
)

const (
	// maxHandOver is the longest time that a stopping master waits for a successor.
	maxHandOver = 3 * time.Second

	// handOverMargin is the time that a successor gets to add the VIPs.
	handOverMargin = 100 * time.Millisecond

	// missedUntilDown is how many adverts or greetings a director must miss to count as gone.
	missedUntilDown = 3
)

// rules are the settings of a machine.
type rules struct {
	self     netip.Addr
	every    time.Duration
	priority uint8
	garp     GARP

	// preferred is true if this director preempts a master, once it has been ready for preemptDelay.
	preferred    bool
	preemptDelay time.Duration

	// preferredDirector is zero unless the policy names that director by its address.
	preferredDirector netip.Addr

	// A backup is silent in VRRP, so a master cannot know that it has one. If greets is true, a backup sends adverts
	// with priority 0, which a master merely answers. keepalived would log each, so all directors must run LuaVS.
	greets bool
}

// rules returns the settings of the state machine on the director with an address.
func (s Spec) rules(self netip.Addr) rules {
	isNamed := self.IsValid() && s.Prefer.Director == self
	r := rules{
		self:              self,
		every:             s.Every,
		priority:          cmp.Or(s.Priority, usualPriority),
		garp:              s.GARP,
		preferred:         s.Prefer.This || isNamed,
		preemptDelay:      s.Prefer.After,
		preferredDirector: s.Prefer.Director,
		greets:            s.hasOnlyLuaVS(),
	}
	if r.preferred {
		r.priority = cmp.Or(s.Priority, preferredPriority)
	}
	return r
}

// listenTime returns how long it takes to hear a master that advertises at an interval, even if it is somewhat late.
func listenTime(every time.Duration) time.Duration { return every * 3 / 2 }

// handOverTime returns how long a backup needs to take over from a master that has resigned, even if it is not ready.
func (r *rules) handOverTime() time.Duration { return r.every*5/4 + handOverMargin }

// greetEvery returns the least time between two greetings.
func (r *rules) greetEvery() time.Duration { return max(time.Second, listenTime(r.every)) }

// hasFallenSilent reports whether a director that greets would have been heard again by now. A greeting is sent only
// in response to an advert, so the limit includes a margin of two intervals.
func (r *rules) hasFallenSilent(now, heard time.Time) bool {
	limit := missedUntilDown*r.greetEvery() + 2*r.every
	return now.Sub(heard) >= limit
}
