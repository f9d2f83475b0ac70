package vrrp

import (
	"fmt"
	"net/netip"
	"time"
)

// keepalivedPause is the least time before a backup relieves a master that may run keepalived. That can hang if it
// is preempted just after it has become master.
const keepalivedPause = 100 * time.Millisecond

// receive handles a valid advert of another director.
func (m *machine) receive(now time.Time, a advert) {
	mayHaveBeenCutOff := now.Sub(m.peerHeard) > m.greetEvery()+m.every
	if m.role == master && mayHaveBeenCutOff {
		// Another master may have come and gone meanwhile.
		m.announce(now)
	}
	m.peer = a.from
	m.peerHeard = now
	m.noteOther(now, a.from)

	switch m.role {
	case master:
		m.receiveAsMaster(now, a)
	case backup:
		if a.priority == noPriority {
			m.receiveResignation(now, a)
		} else {
			m.receiveAsBackup(now, a)
		}
	case leaving:
		if a.priority != noPriority {
			m.completeHandOver(a.from)
		}
	}
}

func (m *machine) completeHandOver(successor netip.Addr) {
	m.role = ended
	m.holds = false
	m.reason = fmt.Sprintf("handed over to %v", successor)
	m.mastership = pastMastership{}
}

func (m *machine) receiveAsMaster(now time.Time, a advert) {
	own := m.advertisedPriority(now)
	losesTie := a.priority == own && m.self.Less(a.from)
	switch {
	case a.priority == noPriority:
		// The greeting shows that a backup accepts this master.
		m.probationEnd = time.Time{}
		m.advertise(now)
	case losesTie && m.leavesTieToGroup(now):
		m.noteRival(now, a)
	case a.priority > own || losesTie || m.eligibility.Freeze == longFreeze:
		m.role = backup
		m.receiveAsBackup(now, a)
	default:
		// This director stays master, but the neighbours may have learnt the rival's MAC.
		m.noteRival(now, a)
		m.announce(now)
		m.advertise(now)
	}
}

// receiveResignation handles priority 0, which from any director but the master is a greeting.
func (m *machine) receiveResignation(now time.Time, a advert) {
	if a.from != m.current {
		return
	}
	delay := m.shortSkew(a)
	if !m.isReady() {
		// A little more than one interval lets ready backups go first, and a master that is only ineligible continue.
		delay = a.every * 11 / 10
	}
	deadline := now.Add(delay + m.turn(a))
	m.currentHasFailed = m.currentHasFailed || a.hasFailed
	if m.currentHasFailed {
		m.awaitLoss(deadline, fmt.Sprintf("the proxy of %v has failed", a.from))
	} else {
		m.awaitVacancy(deadline, fmt.Sprintf("%v handed over", a.from))
	}
}

func (m *machine) receiveAsBackup(now time.Time, a advert) {
	if m.isLastWord(now, a) {
		m.deadline = now.Add(m.fullWait(a))
		return
	}
	m.follow(now, a)
	m.reply(now, a)
	m.planTakeOver(now, a)
}

// planTakeOver sets the deadline of a backup after an advert of its master.
func (m *machine) planTakeOver(now time.Time, a advert) {
	fullWait := m.fullWait(a)
	switch {
	case m.isReady() && a.priority == unfitPriority:
		m.relieve(now.Add(m.preemptAfter(a)), fmt.Sprintf("%v is ineligible", a.from))
	case m.eligibility.hasOnlyYielded() && a.hasFault && a.priority == unfitPriority:
		// The full wait lets any ready backup go first, and a short fault pass.
		m.relieve(now.Add(fullWait), fmt.Sprintf("%v cannot serve, and no other director has taken over", a.from))
	case m.isReady() && m.eligibility.allowsPreemption(a, Steady) && m.preempts(now, a.priority):
		m.relieve(m.preferredAt(now, a), fmt.Sprintf("it is preferred to %v", a.from))
	case m.isReady() && m.eligibility.allowsPreemption(a, Unsure) && m.outranks(a.priority):
		// The master's priority may be low only because of its probation, which a greeting ends during the full wait.
		m.relieve(now.Add(fullWait), fmt.Sprintf("its tracked checks outweigh those of %v", a.from))
	default:
		cause := fmt.Sprintf("no advertisement from %v for %v", a.from, fullWait.Round(centisecond))
		m.awaitLoss(now.Add(fullWait), cause)
	}
}

// relieve plans to take over from a master that goes on advertising, unless that is planned for an earlier time.
func (m *machine) relieve(at time.Time, cause string) {
	if m.wait.outranked {
		at = earlier(at, m.deadline)
	}
	m.await(at, wait{cause: cause, outranked: true})
}

// fullWait returns how long a backup waits for the next advert of a master.
func (m *machine) fullWait(a advert) time.Duration { return m.downInterval(a.every) + m.turn(a) }

// shortSkew returns how long a backup waits to take over from a master that is alive. A quarter of the skew is enough
// to keep the backups in the order of their priorities.
func (m *machine) shortSkew(a advert) time.Duration { return m.skew(a.every) / 4 }

// preemptAfter returns how long a backup waits to replace a master that has not resigned.
func (m *machine) preemptAfter(a advert) time.Duration {
	if m.greets {
		return m.shortSkew(a) + m.turn(a)
	}
	return m.shortSkew(a) + keepalivedPause
}

// preferredAt returns when a preferred backup replaces an eligible master. With a declared priority and weights, it
// ignores the advert and lets its timer run out, as keepalived does. Configurations rely on that to outlast one failed
// run of a check. If only the master has weights, they show in a priority that has fallen.
func (m *machine) preferredAt(now time.Time, a advert) time.Time {
	soonest := now.Add(m.preemptAfter(a))
	hasWeights := m.eligibility.Weighted || a.priority < m.currentPeak
	keepsTimer := hasWeights && !m.greets
	if keepsTimer && m.deadline.After(soonest) {
		return m.deadline
	}
	return soonest
}

// follow accepts another director as master.
func (m *machine) follow(now time.Time, a advert) {
	isNewMaster := a.from != m.current || m.holds
	if isNewMaster {
		m.wait.outranked = false
		m.currentPeak = noPriority
	}
	if m.holds {
		// What the director has queued as a master must not be sent any more.
		m.out = actions{}
	}
	m.holds = false
	m.isNewcomer = false
	m.reason = fmt.Sprintf("%v is master", a.from)
	m.current = a.from
	m.currentHeard = now
	m.currentPeak = max(m.currentPeak, a.priority)
	m.currentHasFailed = false
	m.currentIsUnfit = a.priority == unfitPriority
}

// reply sends the master a last word or a greeting, if one is due.
func (m *machine) reply(now time.Time, a advert) {
	owesLastWord := m.confirmMastership(now, a)
	if owesLastWord {
		m.send(unfitPriority)
	} else if m.greets && now.Sub(m.greetedAt) >= m.greetEvery() {
		m.greetedAt = now
		m.send(noPriority)
	}
}

// seeHolder tells a backup that cannot hear adverts that another host has the addresses.
func (m *machine) seeHolder(now time.Time, reason string) {
	m.holds = false
	m.reason = reason
	m.awaitLoss(now.Add(m.downInterval(m.every)), "no other host answers for the VIPs")
}

// leaveToHolder tells an ineligible backup that a host has the addresses, although no master advertises.
func (m *machine) leaveToHolder(now time.Time, reason string) {
	m.stop(reason)
	m.awaitLoss(now.Add(m.downInterval(m.every)), "no other director advertises the VIPs")
}
