package vrrp

import (
	"net/netip"
	"slices"
	"time"
)

// The director with the highest priority takes over first. Backups with the same priority take turns.

const (
	// noPriority is a resignation if the master sends it, and a greeting if a backup does.
	noPriority = 0

	// unfitPriority marks an ineligible master, from which any backup that is ready takes over.
	unfitPriority = 1

	// Weights keep an eligible director between lowestPriority and highestPriority.
	lowestPriority    = 2
	usualPriority     = 100
	preferredPriority = 150
	highestPriority   = 254

	// ownerPriority can only be declared, and weights do not change it.
	ownerPriority = 255

	// probationTime is longer than a switch takes to forward on a port, with spanning tree or LACP.
	probationTime = time.Minute
)

// ownPriority returns the priority that the policy and the tracked checks give the director.
func (m *machine) ownPriority() uint8 {
	if m.isUnfit() {
		return unfitPriority
	}
	return m.weightedPriority()
}

// weightedPriority returns the priority that the director has while it is eligible.
func (m *machine) weightedPriority() uint8 {
	if m.priority == ownerPriority {
		return ownerPriority
	}
	return fitPriority(int(m.priority) + m.eligibility.Weight)
}

// fitPriority limits a priority to the range of eligible directors.
func fitPriority(n int) uint8 { return uint8(min(max(n, lowestPriority), highestPriority)) }

// beginProbation is for a newcomer, which cannot tell whether there is no master or its own port does not
// forward yet. Its priority grows with each second, so when two masters meet, the one that has served for
// longer stays.
func (m *machine) beginProbation(now time.Time) {
	m.probationEnd = time.Time{}
	if m.isNewcomer && m.greets {
		m.probationEnd = now.Add(probationTime)
	}
	m.isNewcomer = false
}

// advertisedPriority returns the priority in a master's adverts, which is reduced during its probation.
func (m *machine) advertisedPriority(now time.Time) uint8 {
	if m.eligibility.hasOnlyYielded() && now.Before(m.standInEnd) {
		return lowestPriority
	}
	if m.isUnfit() || !now.Before(m.probationEnd) {
		return m.ownPriority()
	}
	secondsLeft := int(m.probationEnd.Sub(now) / time.Second)
	return fitPriority(usualPriority + m.eligibility.Weight - secondsLeft)
}

// preempts reports whether a backup is preferred to a master with a priority.
func (m *machine) preempts(now time.Time, priority uint8) bool {
	return m.preferred && priority < m.ownPriority() && now.Sub(m.readySince) >= m.preemptDelay
}

// outranks reports whether the tracked checks of a backup count for more than those of a master. Beside
// keepalived, priorities differ for other reasons too, so only a preferred director acts on them.
func (m *machine) outranks(priority uint8) bool {
	return m.greets && m.eligibility.Weighted && priority < fitPriority(usualPriority+m.eligibility.Weight)
}

// skew is the Skew_Time of RFC 9568, which lets the backup with the highest priority take over first.
func (m *machine) skew(every time.Duration) time.Duration {
	const priorities = 256
	return every * (priorities - time.Duration(m.ownPriority())) / priorities
}

// downInterval is the Active_Down_Interval of RFC 9568: the silence after which a backup takes over.
func (m *machine) downInterval(every time.Duration) time.Duration {
	return missedUntilDown*every + m.skew(every)
}

// Directors with one policy have one priority, so all backups would take over at the same moment, and each would
// run its handler. They know each other by their greetings, and take turns instead.

const (
	// turnsPerAdvert sets the length of a turn, which must be long enough to add the VIPs and be heard.
	turnsPerAdvert = 8

	// maxOthers limits the directors that are remembered, and so the memory and the delay that forged greetings can
	// cause.
	maxOthers = 8
)

type otherDirector struct {
	addr  netip.Addr
	heard time.Time
}

// noteOther remembers the sender of an advert, and forgets the directors that have fallen silent.
func (m *machine) noteOther(now time.Time, from netip.Addr) {
	m.others = slices.DeleteFunc(m.others, func(other otherDirector) bool {
		return other.addr == from || m.hasFallenSilent(now, other.heard)
	})
	if len(m.others) < maxOthers {
		m.others = append(m.others, otherDirector{addr: from, heard: now})
	}
}

// turn returns how long a backup lets other backups go first in replacing the sender of an advert. Only the first
// member of a group waits, because the order of two directors' addresses can differ between networks.
func (m *machine) turn(a advert) time.Duration {
	if !m.greets || m.member.isFollower {
		return 0
	}
	var otherBackups, turns int
	for _, other := range m.others {
		if other.addr == a.from {
			continue
		}
		otherBackups++
		if m.comesAfter(other.addr) {
			turns++
		}
	}
	if otherBackups > 0 && m.eligibility.Impaired && m.isReady() {
		// Greetings do not show whose priority is higher, so an impaired director sits out a whole round.
		turns += otherBackups + 1
	}
	return a.every * time.Duration(turns) / turnsPerAdvert
}

// comesAfter puts the preferred director first, and the others in the order in which they would win a tie.
func (m *machine) comesAfter(other netip.Addr) bool {
	if m.preferred {
		return false
	}
	return other == m.preferredDirector || m.self.Less(other)
}
