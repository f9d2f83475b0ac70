package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A director asks its [peers] to deliver what it cannot. Their [relay] acts on a request after a delay, unless the
// notification log shows by then that the change has arrived.

// relayRequestFor returns the request that this director has made for a change, if any. A waiting note counts as one, so
// that it keeps its stamp when its delivery fails.
func (ps *peers) relayRequestFor(c change) (request sharedChange, exists bool) {
	own := ps.states.own()
	for _, request := range slices.Concat(own.WaitingNotes, own.RelayRequests) {
		if request.Alert.id() == c.id() {
			return request, true
		}
	}
	return sharedChange{}, false
}

// request returns a change in the form in which the others are asked to deliver it. They may already be waiting for an
// earlier request, or be delivering it, so it keeps the stamp by which they know that.
func (ps *peers) request(c change) sharedChange {
	request := ps.stamped(c)
	earlier, exists := ps.relayRequestFor(c)
	if exists && !ps.log.covers(earlier) {
		request.Stamp = earlier.Stamp
	}
	return request
}

// requestRelay asks the others to deliver some changes, the most urgent first, and withdraws all other requests.
func (ps *peers) requestRelay(changes []change, retryAfter time.Duration) {
	var requests []sharedChange
	for _, c := range changes {
		if c.relayed != nil || c.isOfflinePage || len(requests) == maxSharedChanges {
			continue
		}
		request := ps.request(c)
		request.RetryAfter = retryAfter
		request.IsRepeat = c.isRepeat
		requests = append(requests, request)
	}
	next := ps.currentState()
	next.RelayRequests = requests
	ps.states.publish(next)
}

// wasRelayed reports whether another director has delivered a change of this one. An open problem is a change only if
// the notification log lacks it, or if a refresh repeats it.
func (ps *peers) wasRelayed(c change, refreshInterval time.Duration) bool {
	if c.isOpen {
		needsRelay := len(ps.states.own().RelayRequests) > 0
		return c.isRepeat && needsRelay && ps.log[c.Key].Stamp.isWithin(refreshInterval)
	}
	request, exists := ps.relayRequestFor(c)
	return exists && ps.log.covers(request)
}

const (
	// relayDelay is how long a director leaves a message to the one that should send it. That one tries again after 10
	// and after 30 seconds, so the two do not send at the same moment.
	relayDelay = 15 * time.Second

	// relayStagger separates the directors that could relay, so that the first one's log entry stops the others.
	relayStagger = 5 * time.Second
)

// A relay sends the changes that other directors could not deliver. Directors try one after another, by name.
type relay struct{ pending map[relayID]pendingRelay }

type relayID struct {
	key   string
	stamp stamp
}

// A pendingRelay is a change that another director, its owner, has asked its peers to deliver.
type pendingRelay struct {
	sharedChange
	owner string
	due   time.Time

	// isOrphan is true for a note that was waiting when contact with its owner was lost.
	isOrphan bool

	// wasAttempted is true once a report has included it. Further attempts follow the backoff.
	wasAttempted bool
}

func (p pendingRelay) isDue() bool { return !time.Now().Before(p.due) }

// update reads the relay requests of the peers. A new one is due after the delay, and one stagger later for each
// director that comes before this one by name.
func (rl *relay) update(peers *peers, delay, stagger time.Duration) {
	pending := map[relayID]pendingRelay{}
	for owner := range peers.states.values {
		due := time.Now().Add(delay)
		for _, name := range peers.others {
			if name != owner && name < peers.group.Name {
				due = due.Add(stagger)
			}
		}
		for _, request := range peers.requestsOf(owner) {
			if peers.log.covers(request) {
				continue
			}
			id := relayID{key: request.Alert.Key, stamp: request.Stamp}
			known := rl.pending[id]
			known.sharedChange, known.owner = request, owner
			known.isOrphan = !slices.Contains(peers.others, owner)
			known.due = cmp.Or(known.due, due.Add(request.RetryAfter))
			pending[id] = known
		}
	}
	rl.pending = pending
}

// newlyDue reports whether a request has become due since the last report, and whether one is critical.
func (rl *relay) newlyDue() (exists, isUrgent bool) {
	for _, p := range rl.pending {
		if p.isDue() && !p.wasAttempted {
			exists = true
			isUrgent = isUrgent || p.Alert.Severity == critical
		}
	}
	return exists, isUrgent
}

// addTo adds the requests that are due to a report, unless the report already has a change for the same alert.
func (rl *relay) addTo(r *report) {
	var changes []change
	for id, p := range rl.pending {
		if !p.isDue() {
			continue
		}
		p.wasAttempted = true
		rl.pending[id] = p
		if !slices.ContainsFunc(r.changes, func(own change) bool { return own.Key == id.key }) {
			changes = append(changes, p.change())
		}
	}
	slices.SortFunc(changes, func(a, b change) int { return cmp.Compare(a.relayed.Stamp, b.relayed.Stamp) })
	// They are older than the notes of this director, which must have the last word.
	r.changes = append(changes, r.changes...)
}

// change returns the change to deliver.
func (p pendingRelay) change() change {
	a := p.Alert
	a.Summary = p.summary()
	text := a.sentence(strings.TrimPrefix(a.Summary, resolvedPrefix))
	return change{
		Alert: a, statement: text, isOpen: p.opensProblem(), isRepeat: p.IsRepeat,
		relayed: &p.sharedChange, withhold: func() {},
	}
}

// summary names the owner, because the message comes from another host. The name comes first if the text is the owner's
// own view, which would otherwise seem to describe the sender. Only a request shows that a delivery has failed.
func (p pendingRelay) summary() string {
	if p.isOrphan {
		return "Before contact was lost, " + p.owner + " reported: " + p.Alert.Summary
	}
	text := p.Alert.Summary + " (" + p.owner + " could not deliver this)"
	speaker := p.owner + " reported: "
	switch {
	case p.Alert.Director == "":
		return text
	case p.Alert.Kind == kindResolved:
		return resolvedPrefix + speaker + strings.TrimPrefix(text, resolvedPrefix)
	}
	return speaker + text
}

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
