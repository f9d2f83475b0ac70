package drain

import (
	"net/netip"
	"time"

	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
