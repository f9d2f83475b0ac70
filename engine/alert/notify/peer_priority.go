package notify

import (
	"slices"
	"time"

	"luavs/engine/ha/leadership"
)

// Without etcd there is no leader election, so notifiers publish their VRRP roles as priorities. A backup thus leaves
// its problems only to a master that it knows to run the same notifier.

// A priority ranks the directors of a vrrp. The one with the highest reports the problems of its servers.
type priority int

// priorityByLocation has the priorities as directors exchange them, so the numbers never change.
var priorityByLocation = map[leadership.Location]priority{leadership.Elsewhere: 1, leadership.Unknown: 2, leadership.Here: 3}

// priorities has the priorities of one director, by the name of the election.
type priorities map[string]priority

// A lag records the last round that a director has answered, and since when it has left a later one unanswered.
type lag struct {
	round uint64
	since time.Time
}

// ping starts a new round, which every running notifier answers by publishing the same number. That detects a stale
// state whose notifier has stopped. Unlike a heartbeat, it writes nothing while nothing happens.
func (ps *peers) ping() {
	next := ps.currentState()
	if ps.hasStates() {
		next.Round++
		ps.states.publish(next)
	}
}

// currentState reads the states of all directors, and returns that of this one with the latest round.
func (ps *peers) currentState() peerState {
	ps.states.read()
	own := ps.states.own()
	for _, other := range ps.states.values {
		own.Round = max(own.Round, other.Round)
	}
	return own
}

func (ps *peers) updateLagging() {
	lagging := map[string]lag{}
	for _, name := range ps.others {
		round := ps.states.values[name].Round
		known, wasLagging := ps.lagging[name]
		switch {
		case wasLagging && known.round == round:
			lagging[name] = known
		case round < ps.states.own().Round:
			lagging[name] = lag{round: round, since: time.Now()}
		}
	}
	ps.lagging = lagging
}

// responsive returns the other directors that are connected, and have not missed a ping.
func (ps *peers) responsive() []string {
	return slices.DeleteFunc(slices.Clone(ps.others), func(name string) bool {
		behind, isLagging := ps.lagging[name]
		return isLagging && time.Since(behind.since) >= relayDelay
	})
}

// outranked returns the elections in which another director has a higher priority. Names break a tie, or else two
// directors that see a server differently would report and resolve it in turns.
func (ps *peers) outranked() map[string]bool {
	elections := map[string]bool{}
	own := ps.states.own().Priorities
	for _, name := range ps.responsive() {
		for election, theirs := range ps.states.values[name].Priorities {
			winsTie := theirs == own[election] && name < ps.group.Name
			if theirs > own[election] || winsTie {
				elections[election] = true
			}
		}
	}
	return elections
}
