package vrrp

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

const (
	noPriority        = 0 // of a master that ends, and of the greeting of a backup
	unfitPriority     = 1 // any backup that is ready takes over from it
	usualPriority     = 100
	preferredPriority = 150

	// maxHandOver is how long a master that ends waits for a successor.
	maxHandOver = 3 * time.Second
)

// rules are the settings of a machine.
type rules struct {
	self      netip.Addr
	every     time.Duration
	priority  uint8
	preferred bool
	after     time.Duration

	// A backup is silent in VRRP, so a master cannot know that it has one. Ours greet it with priority 0,
	// which it only answers. keepalived would log each greeting.
	greets bool
}

type role int

const (
	backup role = iota
	master
	leaving // it has said that it ends, and serves until another one does
	ended
)

// A machine decides which director is master. It reads no clock and does nothing itself: after each call, its owner
// makes the addresses follow holds, and carries out and clears out.
type machine struct {
	rules
	role   role
	holds  bool // also true for a backup that has the addresses and has not yet heard another master
	reason string
	out    actions

	unfit      bool
	readySince time.Time // zero: it takes over only if no director has the addresses

	deadline time.Time   // of a master: its next advert; otherwise the end of its wait
	cause    string      // why a backup takes over at the deadline
	vacant   bool        // that cause is that the master is gone
	overdue  bool        // a backup has already waited again because it ran late
	repeats  []time.Time // when the neighbours are told again

	current        netip.Addr // the master that a backup has heard
	peer           netip.Addr // the director that was heard last
	heard, greeted time.Time
}

type actions struct {
	announce bool    // tell the neighbours that the addresses are here
	adverts  []uint8 // priorities
}

// start begins without the addresses.
func (m *machine) start(now time.Time) {
	m.role, m.holds, m.reason = backup, false, "listening for a master"
	m.await(now.Add(m.downAfter(m.every)), true, "no other director has the addresses")
}

// resume begins with addresses that no director has advertised for a time. If a backup may have taken over
// meanwhile, it listens first.
func (m *machine) resume(now time.Time, silence time.Duration) {
	const reason = "it still had the addresses"
	if silence < m.every*5/2 {
		m.takeOver(now, reason)
		return
	}
	m.role, m.holds, m.current = backup, true, netip.Addr{}
	m.await(now.Add(m.every*3/2), false, reason)
}

// stop gives up the addresses, because no advert can be sent.
func (m *machine) stop(reason string) { m.role, m.holds, m.reason = backup, false, reason }

// leave begins the end. It is over when the role is ended.
func (m *machine) leave(now time.Time) {
	if m.role = ended; m.holds {
		m.role, m.deadline = leaving, now.Add(min(m.handOverTime(), maxHandOver))
		m.send(noPriority)
	}
}

func (m *machine) handOverTime() time.Duration { return m.every*5/4 + 100*time.Millisecond }

func (m *machine) setFitness(now time.Time, f fitness) {
	if !f.isReady() {
		m.readySince = time.Time{}
	} else if m.readySince.IsZero() {
		m.readySince = now
	}
	was := m.unfit
	if m.unfit = f.Unfit != ""; m.role != master || m.unfit == was {
		return
	}
	if m.advertise(now); m.unfit && !m.greets {
		m.send(noPriority) // a keepalived with nopreempt ignores a low priority
	}
}

// wake notices that the process did not run for a time. Call it before receive and tick.
func (m *machine) wake(now time.Time) {
	switch late := now.Sub(m.deadline); {
	case m.role == master && late > 2*m.every:
		m.resume(now, late+m.every)
	case m.role == backup && late > m.every && !m.overdue:
		m.deadline, m.overdue = now.Add(m.every*3/2), true
	}
}

// tick does what is due. Call it after all adverts that wait were received.
func (m *machine) tick(now time.Time) {
	for m.role == master && len(m.repeats) > 0 && !now.Before(m.repeats[0]) {
		m.repeats, m.out.announce = m.repeats[1:], true
	}
	if now.Before(m.deadline) {
		return
	}
	switch m.role {
	case master:
		m.advertise(now)
	case backup:
		if m.takeOver(now, m.cause); m.vacant && m.greets {
			m.peer = netip.Addr{}
		}
	case leaving:
		if m.role = ended; m.handOverTime() <= maxHandOver {
			m.peer = netip.Addr{} // it would have taken over by now
		}
	}
}

// next returns when tick has something to do.
func (m *machine) next() time.Time {
	if m.role == master && len(m.repeats) > 0 && m.repeats[0].Before(m.deadline) {
		return m.repeats[0]
	}
	return m.deadline
}

// hasPeer reports whether another director is known to exist.
func (m *machine) hasPeer(now time.Time) bool {
	return m.peer.IsValid() && (!m.greets || now.Sub(m.heard) < 3*m.greetEvery()+2*m.every)
}

func (m *machine) greetEvery() time.Duration { return max(time.Second, m.every*3/2) }

func (m *machine) receive(now time.Time, a advert) {
	if m.role == master && now.Sub(m.heard) > m.greetEvery()+m.every {
		m.announce(now) // it may have been cut off while another one came and went
	}
	m.peer, m.heard = a.from, now
	switch {
	case m.role == master:
		m.receiveAsMaster(now, a)
	case m.role == backup:
		m.receiveAsBackup(now, a)
	case a.priority != noPriority:
		m.role, m.holds, m.reason = ended, false, fmt.Sprintf("handed over to %v", a.from)
	}
}

func (m *machine) receiveAsMaster(now time.Time, a advert) {
	switch own := m.ownPriority(); {
	case a.priority > own || a.priority == own && m.self.Less(a.from):
		m.role = backup
		m.receiveAsBackup(now, a)
	case a.priority != noPriority:
		m.announce(now) // the neighbours may have learnt the other one
		fallthrough
	default:
		m.advertise(now)
	}
}

func (m *machine) receiveAsBackup(now time.Time, a advert) {
	ready, soon := !m.readySince.IsZero(), now.Add(m.skew(a.every)/4)
	if a.priority == noPriority {
		if !ready {
			soon = now.Add(a.every * 11 / 10) // after all that are, and after the next advert of a master that is only unfit
		}
		if a.from == m.current {
			m.await(soon, true, fmt.Sprintf("%v handed over", a.from))
		}
		return
	}
	m.follow(now, a.from)
	switch down := m.downAfter(a.every); {
	case ready && a.priority == unfitPriority:
		m.await(soon, false, fmt.Sprintf("%v is not fit", a.from))
	case ready && m.preferred && a.priority < m.priority && now.Sub(m.readySince) >= m.after:
		m.await(soon, false, fmt.Sprintf("it is preferred to %v", a.from))
	default:
		m.await(now.Add(down), true, fmt.Sprintf("nothing heard from %v for %v", a.from, down.Round(centisecond)))
	}
}

// follow accepts another director as master.
func (m *machine) follow(now time.Time, other netip.Addr) {
	switch {
	case m.holds:
		m.send(unfitPriority) // only so does it learn that there were two, and tell the neighbours again
	case m.greets && now.Sub(m.greeted) >= m.greetEvery():
		m.greeted = now
		m.send(noPriority)
	}
	m.holds, m.current, m.reason = false, other, fmt.Sprintf("%v is master", other)
}

func (m *machine) await(until time.Time, vacant bool, cause string) {
	m.deadline, m.vacant, m.cause, m.overdue = until, vacant, cause, false
}

func (m *machine) takeOver(now time.Time, reason string) {
	m.role, m.holds, m.reason = master, true, reason
	m.announce(now)
	m.advertise(now)
}

func (m *machine) announce(now time.Time) {
	m.out.announce, m.repeats = true, []time.Time{now.Add(200 * time.Millisecond), now.Add(time.Second), now.Add(5 * time.Second)}
}

func (m *machine) advertise(now time.Time) {
	m.deadline = now.Add(m.every)
	m.send(m.ownPriority())
}

func (m *machine) send(priority uint8) {
	if !slices.Contains(m.out.adverts, priority) {
		m.out.adverts = append(m.out.adverts, priority)
	}
}

func (m *machine) ownPriority() uint8 {
	if m.unfit {
		return unfitPriority
	}
	return m.priority
}

// skew lets the better of several backups take over first.
func (m *machine) skew(every time.Duration) time.Duration {
	return every * (256 - time.Duration(m.ownPriority())) / 256
}

func (m *machine) downAfter(every time.Duration) time.Duration { return 3*every + m.skew(every) }
