package drain

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// whyDeselected is the reason of a drain that [List.StartDeselected] has started. Its wording must not change, because
// saved state has nothing else by which [List.Resume] could recognise such a drain.
const whyDeselected = "no longer selected by the policy"

// A Grace is how long a healthy destination without a drain time keeps its connections after the policy
// has deselected it.
type Grace uint8

// The values.
const (
	NoGrace     Grace = iota
	ShortGrace        // until they close, or for shortGrace
	UntilClosed       // without a deadline
)

const shortGrace = 30 * time.Second

// StartDeselected takes such a destination out of rotation. [List.SetGrace] gives it a deadline.
func (l *List) StartDeselected(e *ipvs.DestinationEntry, now time.Time) {
	d := l.add(model.Drain{
		Destination: e.Destination, Why: whyDeselected, Since: now, Active: e.Active, Inactive: e.Inactive,
	})
	d.isDeselected = true
	d.waited = true
}

// IsDeselected reports whether an address drains because of [List.StartDeselected].
func (l *List) IsDeselected(addr netip.AddrPort) bool {
	return l.StateOf(addr) == Draining && l.all[addr].isDeselected
}

// Deselected returns all those addresses.
func (l *List) Deselected() []netip.AddrPort {
	return slices.DeleteFunc(l.addrs(), func(addr netip.AddrPort) bool { return !l.IsDeselected(addr) })
}

// SetGrace brings the end of such a drain forward as far as the grace requires. It never postpones it.
func (l *List) SetGrace(addr netip.AddrPort, g Grace, now time.Time) {
	switch g {
	case NoGrace:
		l.all[addr].end("its clients must move")
	case ShortGrace:
		l.EndBy(addr, now.Add(shortGrace))
	}
}

// EndBy gives a drain a deadline, unless it has an earlier one.
func (l *List) EndBy(addr netip.AddrPort, deadline time.Time) {
	d := l.all[addr]
	if d.Until.IsZero() || deadline.Before(d.Until) {
		d.Until = deadline
		l.queue.Schedule(&d.due, d.Until)
	}
}
