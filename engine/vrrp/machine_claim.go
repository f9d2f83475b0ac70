package vrrp

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// Handlers change things that VRRP does not see, such as a cloud's floating IP. So the handler of the director
// that remains master has to run last. A director that was master says so to the present one, in an advert
// with the lowest priority: its last word. The master then tells the neighbours and its policy again.

const (
	// confirmations is how many last words in a row the master must answer. A single advert could be the
	// answer to the greeting of a third director.
	confirmations = 2
	maxLastWords  = 30
)

// A claim is the knowledge of a director that it has been master.
type claim struct {
	open           bool // no other master has confirmed that it knows
	words, answers int
	said           time.Time
}

// A rivalry is the knowledge of a master that another director has been one too.
type rivalry struct {
	rival        netip.Addr // zero: there is none
	since, until time.Time
	overlapped   bool // it has advertised as a master, and not only said its last word

	// The last word of the director that it has relieved is no news.
	predecessor netip.Addr
	relieved    time.Time
}

func (m *machine) beginClaim(now time.Time) {
	m.claim = claim{open: true}
	m.rivalry = rivalry{}
	if m.hearsCurrent(now) {
		m.rivalry = rivalry{predecessor: m.current, relieved: now}
	}
}

func (m *machine) hearsCurrent(now time.Time) bool {
	return m.current.IsValid() && now.Sub(m.currentHeard) < 2*m.every
}

// owesLastWord reports whether a backup has to answer an advert of the master with its last word.
func (m *machine) owesLastWord(now time.Time, a advert) bool {
	c := &m.claim
	if !c.open || a.priority == unfitPriority && a.from.Less(m.self) { // it would win the tie
		return false
	}
	if now.Equal(c.said) { // it is among the adverts that waited, so it answers nothing
		return true
	}
	c.answers++
	if now.Sub(c.said) > a.every/2 { // a regular advert
		c.answers = 0
	}
	if c.answers == confirmations {
		c.open = false
		return false
	}
	c.said = now
	c.words++
	c.open = m.greets && c.words < maxLastWords // keepalived need not answer
	return true
}

// isLastWord reports whether an advert that a backup hears is meant for the master.
func (m *machine) isLastWord(now time.Time, a advert) bool {
	return a.priority == unfitPriority && a.from != m.current && !m.holds && m.hearsCurrent(now)
}

func (m *machine) noteRival(now time.Time, a advert) {
	r := &m.rivalry
	if a.from == r.predecessor && a.priority == unfitPriority && now.Sub(r.relieved) < m.every/4 {
		return
	}
	if !r.rival.IsValid() {
		r.since = now
	}
	r.rival, r.until = a.from, now.Add(a.every*3/2)
	r.overlapped = r.overlapped || a.priority != unfitPriority
}

// returned follows the address of a former master in the reason why the present one repeats its event.
const returned = " has returned as a backup"

// IsReturn reports whether the reason of a master event says only that an earlier master is a backup now.
//
// Deprecated: use [Change.IsReturn], which does not depend on the wording.
func IsReturn(reason string) bool { return strings.HasSuffix(reason, returned) }

// endRivalry waits until the rival is silent, so that a long split causes one event.
func (m *machine) endRivalry(now time.Time) {
	if r := m.rivalry; r.rival.IsValid() && !now.Before(r.until) {
		m.reason = r.rival.String() + returned
		if r.overlapped {
			m.reason = fmt.Sprintf("%v was also master, and has stepped down", r.rival)
		}
		m.out.reclaim, m.out.sawReturn = true, !r.overlapped
		m.rivalry = rivalry{}
	}
}
