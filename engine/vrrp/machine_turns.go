package vrrp

import (
	"net/netip"
	"slices"
	"time"
)

// Directors with one policy have one priority, so all backups would take over at the same moment, and each would
// run its handler. They know each other by their greetings, and take turns instead.

const (
	turnsPerAdvert = 8 // a turn must be long enough to add the addresses and be heard

	// maxFellows bounds the memory and the delay that forged greetings can cause.
	maxFellows = 8
)

// A fellow is another director.
type fellow struct {
	addr  netip.Addr
	heard time.Time
}

// noteFellow remembers the sender of an advert, and forgets the directors that have fallen silent.
func (m *machine) noteFellow(now time.Time, from netip.Addr) {
	m.fellows = slices.DeleteFunc(m.fellows, func(f fellow) bool { return f.addr == from || m.hasFallenSilent(now, f.heard) })
	if len(m.fellows) < maxFellows {
		m.fellows = append(m.fellows, fellow{from, now})
	}
}

// turn returns how long a backup leaves to the others that could relieve the sender of an advert. The first member
// of a group waits for all, because the order of two directors' addresses can differ between networks.
func (m *machine) turn(a advert) time.Duration {
	if !m.greets || m.member.follows {
		return 0
	}
	others, ahead := 0, 0
	for _, f := range m.fellows {
		if f.addr == a.from {
			continue
		}
		others++
		if m.comesAfter(f.addr) {
			ahead++
		}
	}
	if others > 0 && m.impaired && m.isReady() { // a greeting has no priority, so any of them may have a higher one
		ahead += others + 1
	}
	return a.every * time.Duration(ahead) / turnsPerAdvert
}

// comesAfter puts the preferred director first, and the others in the order in which they would win a tie.
func (m *machine) comesAfter(other netip.Addr) bool {
	return !m.preferred && (other == m.favourite || m.self.Less(other))
}
