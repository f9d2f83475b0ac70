package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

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
