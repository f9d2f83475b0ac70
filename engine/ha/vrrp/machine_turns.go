package vrrp

import (
	"net/netip"
	"slices"
	"time"
)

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
