package drain

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A drain ends when its destination has no connection left, at the latest at the deadline that its [Removal] gives it. It is
// finished only once the kernel has deleted the destination.

// State says how far the removal of a destination is.
type State uint8

// The states. The zero value is InRotation: the destination is in no list.
const (
	InRotation State = iota
	Draining         // it has weight 0 until its connections end, or its deadline is reached
	Ending           // it is to be deleted; the kernel may have it still
)

// Drain is a destination that is being removed.
type Drain struct {
	model.Drain
	adminState model.AdminState // why it drains; zero: a decision or a reload
	reopenedAt time.Time        // when another program last gave it a weight meanwhile; zero: never
	reason     string           // why it ends; empty: it drains
	waited     bool             // it has been Draining, and was not Ending from the start
	due        schedule.Func    // fires at Until

	// cause is set for a drain from [List.StartGrace], until it gets another reason.
	cause Cause

	// isFailing is set by [List.SetFailing].
	isFailing bool
}

// State returns Draining or Ending.
func (d *Drain) State() State {
	if d.reason != "" {
		return Ending
	}
	return Draining
}

// Reason says why it ends; empty while it drains.
func (d *Drain) Reason() string { return d.reason }

// Cause returns why it has a grace, or [NoCause] if it is an ordinary drain.
func (d *Drain) Cause() Cause { return d.cause }

// HasWaited reports whether its connections had time to end.
func (d *Drain) HasWaited() bool { return d.waited }

// IsTakenOut reports whether it drains because of an admin state.
func (d *Drain) IsTakenOut() bool { return d.adminState.Kind != "" }

// Removal is what decides how a destination is removed.
type Removal struct {
	Spec       ipvs.Service
	InKernel   bool             // the kernel has the destination
	Health     model.State      // unknown if it is not declared, or drains already: a drain does not end when its server goes down
	AdminState model.AdminState // zero: a decision or a reload removes it
	Drain      time.Duration    // how long its connections may stay; zero: it is removed at once
}

// Deadline returns when the remaining connections are cut off; the zero time is never. If that is now,
// atOnce says why.
func (r Removal) Deadline(now time.Time) (until time.Time, atOnce string) {
	keepsSessions := r.AdminState.Sessions && r.Spec.Persistence > 0
	switch {
	case !r.InKernel:
		return now, "it was already out of rotation"
	case r.Health == model.StateDown:
		return now, "it is down"
	case !model.Drains(r.Spec) && !keepsSessions:
		return now, "this service has no connections to drain"
	case r.AdminState.Until.After(now):
		return r.AdminState.Until, ""
	case !r.AdminState.Until.IsZero():
		return now, "deadline reached"
	case r.Drain > 0:
		return now.Add(r.Drain), ""
	case r.AdminState.Kind == model.AdminDrain, keepsSessions:
		return time.Time{}, ""
	}
	return now, "removed immediately, because the virtual server sets no drain time"
}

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

// handshake is how long a connection that began just before its destination got weight 0 may take to
// become active. Before that, no active connection does not mean that none is left.
const handshake = 2 * time.Second

// end makes the drain Ending. The first reason counts.
func (d *Drain) end(reason string) {
	if d.reason == "" {
		d.reason = reason
	}
}

// CutOff ends a drain without waiting for its connections.
func (l *List) CutOff(addr netip.AddrPort, reason string) { l.all[addr].end(reason) }

// Observe updates the drains from the last two readings of the kernel, and ends those that have no
// connection left. If another program gives a draining destination a weight, the drain goes on: it
// would never end otherwise. If isSticky is true, persistence returns known clients to draining
// destinations.
func (l *List) Observe(was, is *ipvs.Entry, isDown func(netip.AddrPort) bool, isSticky bool, now time.Time) {
	if l == nil {
		return
	}
	for addr, d := range l.all {
		e := plan.DestinationAt(is, addr)
		if e == nil {
			d.end("no longer in the IPVS table")
			continue
		}
		d.Count(e, isSticky)
		before := plan.DestinationAt(was, addr)
		inRotation := e.Weight > 0 && before != nil && before.Weight > 0 // in rotation by max_change, or because the kernel rejects the change
		getsClients := inRotation || isSticky
		switch {
		case getsClients && isDown(addr): // it still gets clients, which it cannot serve
			d.end("it is down")
		case inRotation:
			l.restart(d, now)
		case e.Weight > 0:
			d.reopenedAt = now
		case isIdle(is.Service, e) && d.Sessions == 0 && now.Sub(schedule.Latest(d.Since, d.reopenedAt)) >= handshake:
			d.end("no connections left")
		}
	}
}

// Count updates the counters of a drain from the kernel's entry. See [List.Observe] for isSticky.
func (d *Drain) Count(e *ipvs.DestinationEntry, isSticky bool) {
	d.Active, d.Inactive, d.Sessions = e.Active, e.Inactive, 0
	if d.adminState.Sessions && isSticky {
		d.Sessions = e.Persistent
	}
}

// isIdle reports whether a destination has no clients. The kernel counts UDP flows as inactive.
func isIdle(s ipvs.Service, e *ipvs.DestinationEntry) bool {
	hasFlows := s.Protocol == ipvs.UDP && e.Inactive != 0
	return e.Active == 0 && !hasFlows
}

// restart counts the time of a drain from now, unless an operator set its deadline.
func (l *List) restart(d *Drain, now time.Time) {
	if !d.Until.IsZero() && d.adminState.Until.IsZero() {
		d.Until = d.Until.Add(now.Sub(d.Since))
		l.queue.Schedule(&d.due, d.Until)
	}
	d.Since = now
}

// Hold keeps the drains of some addresses, which are sorted, from finishing until the next call.
func (l *List) Hold(addrs []netip.AddrPort) {
	if l != nil {
		l.held = addrs
	}
}

// Held returns those addresses.
func (l *List) Held() []netip.AddrPort {
	if l == nil {
		return nil
	}
	return l.held
}

// Finish removes the drains that are Ending and that the kernel has deleted, and returns them by
// address.
func (l *List) Finish(is *ipvs.Entry) (drained []*Drain) {
	for _, addr := range l.addrs() {
		if d := l.all[addr]; d.State() == Ending && plan.DestinationAt(is, addr) == nil && !plan.HasAddr(l.held, addr) {
			l.remove(addr)
			drained = append(drained, d)
		}
	}
	return drained
}
