package notify

import (
	"slices"
	"time"
)

// A note cannot be rebuilt from the state of another director, so each of a pair publishes those that it has yet to send.
// Once it is out of touch, the [relay] of the other takes them for requests. When it returns, the notification log says
// which of them it must drop.

// maxOrphanAge limits how long the notes of a director that has gone are relayed. The notification log, which keeps them
// from being relayed again, forgets its oldest entries.
const maxOrphanAge = time.Hour

// requestsOf returns what a director leaves to this one: its relay requests, or its waiting notes once it has gone.
func (ps *peers) requestsOf(owner string) []sharedChange {
	state := ps.states.values[owner]
	switch {
	case owner == ps.group.Name:
		return nil
	case slices.Contains(ps.others, owner):
		return state.RelayRequests
	}
	isTooOld := func(note sharedChange) bool { return note.Stamp.age() >= maxOrphanAge }
	return slices.DeleteFunc(slices.Clone(state.WaitingNotes), isTooOld)
}

// publishNotes replaces the waiting notes of this director. Their stamps keep their order, so one that a repetition has
// moved to the end gets a new stamp.
func (ps *peers) publishNotes(notes []change) {
	// This spares an idle notifier the work, and keeps it from withdrawing the notes of its twin in another file of the
	// same name, with which it shares its state.
	if len(notes) == 0 && ps.hasNoNotes {
		return
	}
	ps.hasNoNotes = len(notes) == 0

	next := ps.currentState()
	next.WaitingNotes = nil
	var previous stamp
	for _, note := range notes {
		waiting := ps.request(note)
		if waiting.Stamp <= previous {
			ps.lastStamp = max(ps.lastStamp, previous)
			waiting = ps.stamped(note)
		}
		previous = waiting.Stamp
		next.WaitingNotes = append(next.WaitingNotes, waiting)
	}
	ps.states.publish(next)
}

// relayedNotes returns the waiting notes of this director that another has delivered.
func (ps *peers) relayedNotes() (notes []string) {
	for _, waiting := range ps.states.own().WaitingNotes {
		if ps.log.covers(waiting) {
			notes = append(notes, waiting.Alert.Summary)
		}
	}
	return notes
}

// publishWaitingNotes tells the peers which notes are undelivered now. A cluster gets none, because all its directors would
// relay them if etcd failed.
func (n *Notifier) publishWaitingNotes() {
	if n.peers == nil {
		return
	}
	var notes []change
	if !n.peers.group.Elects() {
		// After a reload during a delivery, the notes are those of the new version.
		for _, text := range n.newest.Load().waitingNotes() {
			notes = append(notes, change{Alert: n.ownOrigin().oneOffAlert(kindNote, text)})
		}
	}
	n.peers.publishNotes(notes)
}

// syncNotes drops the notes that a peer has relayed, and publishes the others. It precedes each delivery, because the
// director may die while it waits for the receiver.
func (n *Notifier) syncNotes() {
	// If the store is full, only a reload can bring the notes back.
	_ = n.forgetDeliveredNotes(n.peers.relayedNotes())
	n.publishWaitingNotes()
}
