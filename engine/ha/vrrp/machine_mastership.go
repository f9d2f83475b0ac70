package vrrp

import (
	"fmt"
	"net/netip"
	"time"
)

// Handlers change things that VRRP does not see, such as a cloud's floating IP. So the handler of the director
// that remains master has to run last. A director that was master says so to the present one, in an advert
// with the lowest priority: its last word. The master then tells the neighbours and its policy again.

const (
	// confirmations is how many last words in a row the master must answer. A single advert could be the answer to the
	// greeting of a third director.
	confirmations = 2

	// maxLastWords ends the attempts if the master never answers in time.
	maxLastWords = 30
)

// A pastMastership records that this director has been master.
type pastMastership struct {
	// open is true until another master has confirmed that it knows.
	open bool

	// lastWords counts those that were sent, most recently at sentAt. answers counts the consecutive answers to them.
	lastWords int
	sentAt    time.Time
	answers   int
}

// A rivalry is a master's record that another director has been master too.
type rivalry struct {
	// rival is zero if there is none. It was first heard at since, and counts as silent from until.
	rival        netip.Addr
	since, until time.Time

	// overlapped is true if the rival has advertised as a master, and not only sent its last word.
	overlapped bool

	// predecessor is the live master that this one replaced at replacedAt. Its prompt last word is expected.
	predecessor netip.Addr
	replacedAt  time.Time
}

// beginMastership is called at each takeover.
func (m *machine) beginMastership(now time.Time) {
	m.mastership = pastMastership{open: true}
	m.rivalry = rivalry{}
	if m.hearsCurrent(now) {
		m.rivalry = rivalry{predecessor: m.current, replacedAt: now}
	}
}

// hearsCurrent reports whether the master that a backup follows has advertised within two intervals.
func (m *machine) hearsCurrent(now time.Time) bool {
	return m.current.IsValid() && now.Sub(m.currentHeard) < 2*m.every
}

// confirmMastership counts an advert of the master, and reports whether the backup has to reply with its last word.
func (m *machine) confirmMastership(now time.Time, a advert) (owesLastWord bool) {
	past := &m.mastership
	wouldDeposeMaster := a.priority == unfitPriority && a.from.Less(m.self)
	if !past.open || wouldDeposeMaster {
		return false
	}
	if now.Equal(past.sentAt) {
		// The last word of this step has not left yet, so the advert cannot be the answer to it.
		return true
	}

	// A master answers immediately. A later advert is only its next regular one.
	isAnswer := now.Sub(past.sentAt) <= a.every/2
	if isAnswer {
		past.answers++
	} else {
		past.answers = 0
	}
	if past.answers == confirmations {
		past.open = false
		return false
	}

	// keepalived need not answer, so it gets a single last word.
	past.sentAt = now
	past.lastWords++
	past.open = m.greets && past.lastWords < maxLastWords
	return true
}

// isLastWord reports whether an advert that a backup hears is the last word of a third director to the master.
func (m *machine) isLastWord(now time.Time, a advert) bool {
	followsMaster := !m.holds && m.hearsCurrent(now)
	return followsMaster && a.from != m.current && a.priority == unfitPriority
}

// noteRival begins or prolongs the rivalry with the sender of an advert that has not made the master step down.
func (m *machine) noteRival(now time.Time, a advert) {
	r := &m.rivalry
	isLastWord := a.priority == unfitPriority
	isExpected := a.from == r.predecessor && now.Sub(r.replacedAt) < m.every/4
	if isLastWord && isExpected {
		return
	}
	if !r.rival.IsValid() {
		r.since = now
	}
	r.rival = a.from
	r.until = now.Add(listenTime(a.every))
	r.overlapped = r.overlapped || !isLastWord
}

// endRivalry repeats the event master once the rival is silent, so that a long split brain causes only one event.
func (m *machine) endRivalry(now time.Time) {
	r := m.rivalry
	if !r.rival.IsValid() || now.Before(r.until) {
		return
	}
	if r.overlapped {
		m.reason = fmt.Sprintf("%v was also master, and has stepped down", r.rival)
	} else {
		m.reason = r.rival.String() + " has returned as a backup"
	}
	m.out.repeatMaster = true
	m.out.sawReturn = !r.overlapped
	m.rivalry = rivalry{}
}
