package drain

import (
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A Cause says why a destination leaves the rotation with a [Grace], and is shown to operators.
type Cause string

// The causes. Their wording must not change, because saved state has nothing else by which [List.Resume] could
// recognise a grace.
const (
	NoCause    Cause = ""
	Deselected Cause = "no longer selected by the policy"
	Failed     Cause = "the server has failed"
	Removed    Cause = "the server was removed"
)

// SavedCause returns the cause of a grace from the saved reason of its drain, or [NoCause] for any other drain.
func SavedCause(why string) Cause {
	switch cause := Cause(why); cause {
	case Deselected, Failed, Removed:
		return cause
	}
	return NoCause
}

// IsAnnounced reports whether handlers hear of the end of a drain with this cause. They may destroy a drained machine,
// which neither a failed check nor a removal without a drain time must bring about.
func (c Cause) IsAnnounced() bool { return c != Failed && c != Removed }

// whyOverdue says why a drain with this cause ends at its deadline. The user has set none for a server that is merely
// deselected, and so needs to hear of the field that would.
func (c Cause) whyOverdue() string {
	if c == Deselected {
		return "its connections were cut off; set drain to give them more time"
	}
	return "deadline reached"
}

// A Grace is how long a destination keeps its connections although no drain time applies to it.
type Grace uint8

// The values.
const (
	NoGrace     Grace = iota
	ShortGrace        // until they close, or for GraceTime
	UntilClosed       // without a deadline
)

// GraceTime is the length of a [ShortGrace].
const GraceTime = 30 * time.Second

// StartGrace takes such a destination out of rotation. [List.SetGrace] gives it a deadline.
func (l *List) StartGrace(e *ipvs.DestinationEntry, cause Cause, now time.Time) {
	d := l.add(model.Drain{
		Destination: e.Destination, Why: string(cause), Since: now, Active: e.Active, Inactive: e.Inactive,
	})
	d.cause = cause
	d.waited = true
}

// IsGrace reports whether the drain of an address comes from [List.StartGrace]. It may be Ending.
func (l *List) IsGrace(addr netip.AddrPort) bool {
	return l.StateOf(addr) != InRotation && l.all[addr].cause != NoCause
}

// Graces returns the addresses of those drains.
func (l *List) Graces() []netip.AddrPort {
	return slices.DeleteFunc(l.addrs(), func(addr netip.AddrPort) bool { return !l.IsGrace(addr) })
}

// SetFailing says whether the server of an ordinary drain had begun to fail when it left, and still does.
func (l *List) SetFailing(addr netip.AddrPort, isFailing bool) { l.all[addr].isFailing = isFailing }

// Failing returns the addresses of those drains.
func (l *List) Failing() []netip.AddrPort {
	return slices.DeleteFunc(l.addrs(), func(addr netip.AddrPort) bool { return !l.all[addr].isFailing })
}

// SetGrace brings the end of a drain forward as far as the grace requires. It never postpones it.
func (l *List) SetGrace(addr netip.AddrPort, g Grace, now time.Time) {
	switch g {
	case NoGrace:
		l.all[addr].end("its clients must move")
	case ShortGrace:
		l.EndBy(addr, now.Add(GraceTime))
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

// Deadline returns when the connections of an address are cut off. It is zero without a drain or a deadline.
func (l *List) Deadline(addr netip.AddrPort) time.Time {
	if l.StateOf(addr) == InRotation {
		return time.Time{}
	}
	return l.all[addr].Until
}
