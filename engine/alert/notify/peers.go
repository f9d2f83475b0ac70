package notify

import (
	"maps"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/leadership"
	"luavs/engine/model/problem"
)

// maxSharedChanges limits the log entries and the relay requests of a director, so that each list fits into one write
// to etcd. The next director in charge repeats a problem without an entry, and further requests wait for a report.
const maxSharedChanges = 250

// peers is this director's view of the same notifier on all directors that share. Each director publishes two values,
// which only it writes and all others read:
//
//   - Its log says what it has delivered, so that no other director repeats that. A log remains valid after its
//     director has gone.
//   - Its state says which VRRP roles it has, and what it asks the others to deliver.
//
// At each run, a notifier calls [peers.syncLog] and [peers.syncStates]. Neither depends on the other.
type peers struct {
	group  *cluster.Group
	file   string
	logs   peerValues[notificationLog]
	states peerValues[peerState]

	// log merges the logs of all directors.
	log notificationLog

	// others has the names of the other connected directors. It is empty while no director has published a state.
	others []string

	// lagging has the directors that have not answered the latest ping.
	lagging map[string]lag

	// hasDelivered is true if this director has delivered something since the last syncLog. Another report must
	// follow, because the log may have a second alert for the same problem, from a director whose file had another name.
	hasDelivered bool

	// hasNoNotes is true if the last call of [peers.publishNotes] had none.
	hasNoNotes bool

	lastStamp stamp
}

// A peerState is the current state of the notifier on one director. It counts only while that director is connected.
type peerState struct {
	Priorities    priorities        `json:"claims,omitempty"`
	RelayRequests []sharedChange    `json:"offers,omitempty"`
	Unreported    []problem.Problem `json:"sightings,omitempty"`

	// WaitingNotes are those that the director has yet to send. They count only after it has gone.
	WaitingNotes []sharedChange `json:"waiting,omitempty"`

	// Joint counts even after the director has gone.
	Joint sightings `json:"joint,omitempty"`

	// Inquiry asks the others for their [tenures], and Answers has this director's responses by the name of the one that
	// asks.
	Inquiry stamp                   `json:"inquiry,omitempty"`
	Answers map[string]tenureAnswer `json:"answers,omitempty"`

	// Round is the number of the last ping that the director has started or answered; see [peers.ping].
	Round uint64 `json:"round,omitempty"`
}

// newPeers returns the peers of the notifier with an ID in a policy file. It reads the logs of all files, because an
// alert keeps its key when its file is renamed.
func newPeers(group *cluster.Group, file, id string) *peers {
	// These keys are stored and replicated, so they never change. Nor do the JSON keys of the values.
	logsPrefix := cluster.Key{Topic: id, Name: "receipts/"}
	statesPrefix := cluster.Key{Topic: id, Name: "presences/" + file + "/"}
	return &peers{
		group:  group,
		file:   file,
		logs:   peerValues[notificationLog]{group: group, prefix: logsPrefix, self: file + "/" + group.Name},
		states: peerValues[peerState]{group: group, prefix: statesPrefix, self: group.Name},
		log:    notificationLog{},
	}
}

// syncStates exchanges states with the other directors, and notes which of them are connected and responsive.
func (ps *peers) syncStates(own priorities) {
	// Publishing comes first, because it reads all states, and sets the round that the others are expected to reach.
	ps.publishPriorities(own)
	ps.states.renew()

	ps.others = ps.connectedPeers()
	ps.updateLagging()
}

// publishPriorities publishes the state of this director, which also answers the latest ping. New priorities can make
// another director responsible, so they start a new round, in which that director shows that its notifier still runs.
func (ps *peers) publishPriorities(own priorities) {
	next := ps.currentState()
	if !maps.Equal(own, next.Priorities) {
		next.Priorities = own
		next.Round++
	}
	ps.states.publish(next)
}

// hasStates reports whether any director has published more than its round. In a cluster, that is rare.
func (ps *peers) hasStates() bool {
	for _, p := range ps.states.values {
		if len(p.Priorities)+len(p.RelayRequests)+len(p.Unreported)+len(p.Joint)+len(p.WaitingNotes) > 0 {
			return true
		}
	}
	return false
}

// connectedPeers returns the names of the other connected directors, or nil if there is no state to evaluate.
func (ps *peers) connectedPeers() (names []string) {
	// The status of a large cluster is expensive.
	if !ps.hasStates() {
		return nil
	}
	status := ps.group.Status()
	if status == nil {
		return nil
	}
	for _, director := range status.Directors {
		if director.Name != ps.group.Name {
			names = append(names, director.Name)
		}
	}
	return names
}

// syncPeers catches up with the other directors. Another policy file may begin or end the sharing at any time.
func (n *Notifier) syncPeers() {
	if !n.isShared() {
		n.peers, n.relay = nil, relay{}
		return
	}
	hasJoined := n.peers != nil && n.peers.logs.prefix.Topic == n.Key() && n.peers.file == n.policyName()
	if !hasJoined {
		n.joinPeers()
	}
	hasNewEntries := n.peers.syncLog()
	n.peers.syncStates(n.responsibility.priorities())
	n.syncNotes()
	if hasNewEntries {
		n.gathering.start()
	}
	// If the receiver itself was failing, a relayed message proves that it works again, as a test would. Any other
	// failure may be due to the route or the credentials of this director.
	wasRelayed := slices.ContainsFunc(n.peers.states.own().RelayRequests, n.peers.log.hasArrived)
	if isTransient(n.retries.err) && wasRelayed {
		n.NoteTest()
	}
	// A receiver that wants refreshes lets an alert expire if they come much too late.
	delay := min(relayDelay, n.longestDelay())
	n.relay.update(n.peers, delay, max(relayStagger, n.Interval()))
}

// joinPeers begins to exchange state with the other directors. It also detects that the policy file was renamed: the
// store follows the file, and still has its former name, even if this director has reported nothing.
func (n *Notifier) joinPeers() {
	file := n.policyName()
	n.peers = newPeers(n.env.Candidate.Group, file, n.Key())
	n.remoteProblems = remoteProblems{adopted: map[problemID]bool{}}

	var formerFile string
	n.load(n.ownKey(fileName), &formerFile)
	if formerFile == file {
		return
	}
	n.peers.inherit(formerFile)
	// inherit has already read the notification log, so the first sync will find no new entry that starts a report.
	n.gathering.start()
	// If the store is full, the next version of the policy tries again.
	_ = n.save(n.ownKey(fileName), file)
}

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
