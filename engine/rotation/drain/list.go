package drain

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// List has the destinations of one service that are being removed. A nil List has none.
type List struct {
	queue   *schedule.Queue
	expired func() // called when a drain reaches its deadline
	all     map[netip.AddrPort]*Drain
	held    []netip.AddrPort // see [List.Hold]
}

// NewList returns an empty list.
func NewList(queue *schedule.Queue, expired func()) *List {
	return &List{queue: queue, expired: expired, all: map[netip.AddrPort]*Drain{}}
}

// Len returns how many destinations are being removed.
func (l *List) Len() int {
	if l == nil {
		return 0
	}
	return len(l.all)
}

// StateOf returns the state of the destination with an address.
func (l *List) StateOf(addr netip.AddrPort) State {
	if l == nil || l.all[addr] == nil {
		return InRotation
	}
	return l.all[addr].State()
}

// Draining returns copies of the drains that are Draining, by address.
func (l *List) Draining() (all []model.Drain) {
	for _, addr := range l.addrs() {
		if d := l.all[addr]; d.State() == Draining {
			all = append(all, d.Drain)
		}
	}
	return all
}

func (l *List) addrs() []netip.AddrPort {
	if l.Len() == 0 {
		return nil
	}
	return slices.SortedFunc(maps.Keys(l.all), netip.AddrPort.Compare)
}

// Start takes a destination out of rotation. It returns nil if there is nothing to wait for, unless
// the destination is taken out: an operator waits for the end.
func (l *List) Start(to ipvs.Destination, r Removal, now time.Time) *Drain {
	until, reason := r.Deadline(now)
	if reason != "" && r.AdminState.Kind == "" {
		return nil
	}
	d := l.all[to.Addr]
	if d == nil {
		d = l.add(model.Drain{Destination: to, Since: now})
	}
	d.Why, d.Until, d.adminState, d.reason = "removed from rotation", until, r.AdminState, reason
	d.cause = NoCause
	d.waited = d.waited || reason == ""
	if d.IsTakenOut() {
		d.Why = d.adminState.WhyText()
	}
	l.queue.Schedule(&d.due, until)
	return d
}

// Resume continues a drain from before the process started.
func (l *List) Resume(was model.Drain, adminState model.AdminState) {
	d := l.add(was)
	d.adminState, d.waited = adminState, true
	if !d.IsTakenOut() {
		d.cause = SavedCause(was.Why)
	}
	l.queue.Schedule(&d.due, d.Until)
}

func (l *List) add(was model.Drain) *Drain {
	d := &Drain{Drain: was}
	d.due.Run = func(time.Time) {
		d.end(d.cause.whyOverdue())
		l.expired()
	}
	l.all[was.Destination.Addr] = d
	return d
}

// FollowAdminState reports whether a drain is as an admin state says, and gives it the reason of the admin state. If
// not, the drain has to start again.
func (l *List) FollowAdminState(addr netip.AddrPort, adminState model.AdminState) (ok bool) {
	if l.StateOf(addr) == InRotation || !l.all[addr].adminState.SameEffect(adminState) {
		return false
	}
	d := l.all[addr]
	d.adminState, d.Why = adminState, adminState.WhyText()
	d.cause = NoCause
	return true
}

// EnsureDeadline gives a drain without a deadline that of a removal without an admin state, because no operator can end
// it any more.
func (l *List) EnsureDeadline(addr netip.AddrPort, r Removal, now time.Time) {
	d := l.all[addr]
	if !d.Until.IsZero() {
		return
	}
	r.AdminState, d.adminState = model.AdminState{}, model.AdminState{}
	until, reason := r.Deadline(now)
	d.Until = until
	l.queue.Schedule(&d.due, until)
	if reason != "" {
		d.end(reason)
	}
}

// TakenOut returns the addresses of the drains by an admin state.
func (l *List) TakenOut() []netip.AddrPort {
	return slices.DeleteFunc(l.addrs(), func(addr netip.AddrPort) bool { return !l.all[addr].IsTakenOut() })
}

// Unmark turns a drain by an admin state into an ordinary one: the admin state was removed, but the destination is not
// a member.
func (l *List) Unmark(addr netip.AddrPort, r Removal, isDown bool, now time.Time) {
	d := l.all[addr]
	d.adminState = (model.AdminState{})
	if isDown {
		d.end("it is down")
	}
	l.EnsureDeadline(addr, r, now)
}

// Cancel ends the drains of destinations that are wanted in rotation again.
func (l *List) Cancel(wanted func(netip.AddrPort) bool) {
	for _, addr := range l.addrs() {
		if wanted(addr) {
			l.remove(addr)
		}
	}
}

func (l *List) remove(addr netip.AddrPort) {
	l.queue.Remove(&l.all[addr].due)
	delete(l.all, addr)
}

// Stop removes the timers of all drains, because another loop goes on with them.
func (l *List) Stop() {
	for _, addr := range l.addrs() {
		l.queue.Remove(&l.all[addr].due)
	}
}
