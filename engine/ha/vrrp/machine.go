package vrrp

import (
	"net/netip"
	"slices"
	"time"
)

// A master advertises at each interval, and a backup takes over when its deadline passes. What an advert does to that
// deadline is in machine_receive.go.

// A role is the state of a machine in the election.
type role int

const (
	backup role = iota
	master

	// leaving is the role of a stopping master that has resigned, and serves until a successor advertises.
	leaving
	ended
)

// A machine decides whether this director is master. It reads no clock and does no I/O. After each step, its owner
// makes the kernel follow holds, carries out the actions in out, and clears them.
type machine struct {
	rules
	role   role
	reason string
	out    actions

	// holds is true if the VIPs should be in the kernel. A backup that has them keeps them until it hears a master.
	holds bool

	// replacedLostMaster is true if the last takeover was from a master that had fallen silent or failed. It is only reported.
	replacedLostMaster bool

	eligibility eligibility

	// readySince is zero unless the eligibility is ready. Until then, a backup takes over only if there is no master.
	readySince time.Time

	// isNewcomer is true if the machine has heard no master since it started. If it takes over, it advertises a reduced
	// priority until probationEnd; see [machine.beginProbation].
	isNewcomer   bool
	probationEnd time.Time

	// standInEnd is until when a master that has yielded outranks the one that it has relieved, whose priority is the same.
	standInEnd time.Time

	// deadline is when a master advertises next, a backup takes over, or a leaving master stops waiting.
	deadline time.Time

	// leaveBy is when a leaving master ends at the latest.
	leaveBy time.Time

	// current is the master that a backup follows, and was last heard at currentHeard.
	current        netip.Addr
	currentHeard   time.Time
	currentIsUnfit bool

	// currentPeak is the highest priority that this master has advertised.
	currentPeak uint8

	// currentHasFailed is true once that master has resigned with the [failedMark].
	currentHasFailed bool

	// peer is the sender of the last advert of any kind, which arrived at peerHeard. others has all recent senders.
	peer      netip.Addr
	peerHeard time.Time
	others    []otherDirector
	greetedAt time.Time

	wait       wait
	series     series
	mastership pastMastership
	rivalry    rivalry
	member     member
}

// A wait describes the takeover that a backup plans for its deadline.
type wait struct {
	// cause becomes the reason of the takeover.
	cause string

	// vacant is true if reaching the deadline means that the master is gone, and lost if it has failed or gone without notice.
	vacant, lost bool

	// outranked is true if the master is alive but should be replaced, so that its adverts do not extend the wait.
	outranked bool

	// overdue is true if the deadline has passed before, so that a stall of the process does not extend it again.
	overdue bool
}

// actions are what a machine asks its owner to do.
type actions struct {
	// announce asks for gratuitous ARP or neighbour advertisements.
	announce bool

	// repeatMaster asks to repeat the event master. sawReturn is true if the only cause is that a former master has
	// returned as a backup.
	repeatMaster bool
	sawReturn    bool

	// adverts has the priorities of the adverts to send.
	adverts []uint8
}

// start joins the election without the VIPs.
func (m *machine) start(now time.Time) {
	m.stop("listening for a master")
	m.isNewcomer = true
	m.restartReadiness(now)
	m.awaitVacancy(now.Add(m.downInterval(m.every)), "no other director holds the VIPs")
}

// resume joins the election with VIPs that the director has not advertised for a time. If a backup may have taken over
// meanwhile, it listens first.
func (m *machine) resume(now time.Time, silence time.Duration) {
	const reason = "it still held the VIPs"
	m.current = netip.Addr{}
	if silence < m.downInterval(m.every) {
		m.takeOver(now, reason)
		return
	}
	m.role = backup
	m.holds = true
	m.mastership = pastMastership{open: true}
	m.restartReadiness(now)
	m.await(now.Add(listenTime(m.every)), wait{cause: reason})
}

// hold takes the VIPs without sending anything.
func (m *machine) hold(reason string) {
	m.role = master
	m.holds = true
	m.reason = reason
	m.replacedLostMaster = false
}

// restartReadiness makes a director that has been away wait for its whole delay before it preempts.
func (m *machine) restartReadiness(now time.Time) {
	if m.isReady() {
		m.readySince = now
	}
}

// stop gives up the VIPs without sending anything.
func (m *machine) stop(reason string) {
	m.role = backup
	m.holds = false
	m.reason = reason
	m.current = netip.Addr{}
}

// resign gives up the addresses without waiting for a successor, and lets a backup take over immediately.
func (m *machine) resign(reason string) {
	if m.holds {
		m.out = actions{adverts: []uint8{noPriority}}
	}
	m.stop(reason)
}

// leave begins a clean stop, which is complete when the role is ended.
func (m *machine) leave(now time.Time) {
	if !m.holds {
		m.role = ended
		return
	}
	m.role = leaving
	m.leaveBy = now.Add(maxHandOver)
	m.askForSuccessor(now)
}

// askForSuccessor sends a resignation, and plans to wait for as long as a backup needs to take over.
func (m *machine) askForSuccessor(now time.Time) {
	m.deadline = now.Add(min(m.handOverTime(), maxHandOver))
	m.out.adverts = []uint8{noPriority}
}

// setEligibility takes the current eligibility. A master advertises a change of its eligibility immediately.
func (m *machine) setEligibility(now time.Time, f eligibility) {
	if !f.isReady() {
		m.readySince = time.Time{}
	} else if !m.isReady() {
		m.readySince = now
	}
	wasUnfit, formerFreeze := m.isUnfit(), m.eligibility.Freeze
	m.eligibility = f
	hasThawed := formerFreeze != notFrozen && !m.isFrozen()
	if hasThawed && m.role == backup && m.wait.overdue {
		// The master may have been frozen by the same cause, and be about to serve its waiting clients.
		m.deadline = now.Add(listenTime(m.every))
	}
	hasChanged := m.isUnfit() != wasUnfit || f.Freeze != formerFreeze
	if m.role != master || !hasChanged {
		return
	}
	if m.isFrozen() {
		// The next advert must come after an eligible backup has taken over, but before any other does.
		m.deadline = now.Add(m.every)
		m.out.adverts = []uint8{noPriority}
		return
	}

	// An unsent advert with the old priority could make a working master release the VIPs.
	m.out.adverts = nil
	m.advertise(now)
	if m.isUnfit() && !m.greets {
		// keepalived with nopreempt ignores a low priority, but not a resignation.
		m.send(noPriority)
	}
}

func (m *machine) isUnfit() bool { return m.eligibility.Unfit != "" }

func (m *machine) isFrozen() bool { return m.eligibility.Freeze != notFrozen }

func (m *machine) isReady() bool { return !m.readySince.IsZero() }

// wake handles a stall of the process, during which a master may have been replaced, and a backup may have missed
// adverts. Call it before receive and tick.
func (m *machine) wake(now time.Time) {
	lateness := now.Sub(m.deadline)
	switch m.role {
	case master:
		silence := lateness + m.every
		if silence > missedUntilDown*m.every {
			m.resume(now, silence)
		}
	case backup:
		if lateness > m.every && !m.wait.overdue {
			m.deadline = now.Add(listenTime(m.every))
			m.wait.overdue = true
		}
	}
}

// tick does what is due. Call it after all waiting adverts have been received.
func (m *machine) tick(now time.Time) {
	if m.role == master {
		m.repeatAnnouncement(now)
		m.endRivalry(now)
	}
	if now.Before(m.deadline) {
		return
	}
	switch m.role {
	case master:
		m.advertise(now)
	case backup:
		m.endWait(now)
	case leaving:
		m.askAgainOrEnd(now)
	}
}

// endWait makes a backup take over, unless it has to wait for its group or its frozen daemon.
func (m *machine) endWait(now time.Time) {
	if m.member.isBlocked || m.isFrozen() {
		m.holds = m.holds && !m.member.mustRelease
		m.wait.overdue = true
		return
	}
	if m.wait.vacant && m.greets {
		// If the peer is alive after all, it will greet the new master.
		m.peer = netip.Addr{}
	}
	if m.wait.outranked && m.eligibility.hasOnlyYielded() {
		m.standInEnd = now.Add(missedUntilDown * m.every)
	}
	m.takeOver(now, m.wait.cause)
	m.replacedLostMaster = m.wait.lost
}

// askAgainOrEnd resigns again while a peer is known and there is time, because an advert may have been lost, or the
// peer may be waiting for its group. If it took over after the end, both directors would have the VIPs for good.
func (m *machine) askAgainOrEnd(now time.Time) {
	hasTime := m.leaveBy.Sub(now) >= m.handOverTime()
	if hasTime && m.hasPeer(now) {
		m.askForSuccessor(now)
	} else {
		m.endWithoutSuccessor()
	}
}

// endWithoutSuccessor keeps the VIPs. A peer that has had enough time to take them is forgotten, so that they do not
// expire.
func (m *machine) endWithoutSuccessor() {
	m.role = ended
	if m.handOverTime() <= maxHandOver {
		m.peer = netip.Addr{}
	}
}

// next returns when tick has something to do.
func (m *machine) next(now time.Time) time.Time {
	if m.role == master {
		announcement, isPlanned := m.series.next(m.garp)
		if isPlanned && announcement.Before(m.deadline) {
			return announcement
		}
	}
	isHeldBack := !m.deadline.After(now)
	if isHeldBack {
		return now.Add(m.every)
	}
	return m.deadline
}

// hasPeer reports whether another director is known to exist. Without greetings, its silence proves nothing.
func (m *machine) hasPeer(now time.Time) bool {
	isGone := m.greets && m.hasFallenSilent(now, m.peerHeard)
	return m.peer.IsValid() && !isGone
}

// await plans the takeover of a backup.
func (m *machine) await(deadline time.Time, w wait) {
	m.deadline = deadline
	m.wait = w
}

// awaitVacancy plans a takeover for the case that no master is heard before a deadline.
func (m *machine) awaitVacancy(deadline time.Time, cause string) {
	m.await(deadline, wait{cause: cause, vacant: true})
}

// awaitLoss is awaitVacancy for a master that does not leave on purpose.
func (m *machine) awaitLoss(deadline time.Time, cause string) {
	m.await(deadline, wait{cause: cause, vacant: true, lost: true})
}

func (m *machine) takeOver(now time.Time, reason string) {
	m.hold(reason)
	m.beginProbation(now)
	m.beginMastership(now)
	m.announce(now)
	m.advertise(now)
}

// advertise sends a master's advert, and plans the next.
func (m *machine) advertise(now time.Time) {
	m.deadline = now.Add(m.every)
	m.send(m.advertisedPriority(now))
}

// send queues an advert, unless the director is in a long freeze or one with that priority is queued already.
func (m *machine) send(priority uint8) {
	if m.eligibility.Freeze != longFreeze && !slices.Contains(m.out.adverts, priority) {
		m.out.adverts = append(m.out.adverts, priority)
	}
}

// usualRepeats are the times after an announcement at which it is always repeated, in case it was lost.
var usualRepeats = []time.Duration{200 * time.Millisecond, time.Second, 5 * time.Second}

// A series is an announcement with its repetitions. It holds no schedule, so that a changed [GARP] applies immediately.
type series struct{ first, last time.Time }

// next returns when the neighbours are told again, and false if they are not.
func (s series) next(g GARP) (time.Time, bool) {
	var coming []time.Time
	for _, delay := range append([]time.Duration{g.Delay}, usualRepeats...) {
		if due := s.first.Add(delay); due.After(s.last) {
			coming = append(coming, due)
		}
	}
	if g.Refresh > 0 {
		coming = append(coming, s.last.Add(g.Refresh))
	}
	if len(coming) == 0 {
		return time.Time{}, false
	}
	return slices.MinFunc(coming, time.Time.Compare), true
}

// announce tells the neighbours now, and begins a new series.
func (m *machine) announce(now time.Time) {
	m.out.announce = true
	m.series = series{first: now, last: now}
}

// repeatAnnouncement tells the neighbours once, however many repetitions are due.
func (m *machine) repeatAnnouncement(now time.Time) {
	due, repeats := m.series.next(m.garp)
	if repeats && !now.Before(due) {
		m.out.announce = true
		m.series.last = now
	}
}
