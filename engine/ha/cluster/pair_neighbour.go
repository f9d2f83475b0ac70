package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"time"

	"luavs/engine/ha/gossip"
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

// A neighbour is what a pair knows of a peer.
type neighbour struct {
	addr netip.AddrPort

	// isTried is true once this director has tried to swap states with it.
	isTried bool

	// swapErr and bulkErr are the results of the last attempts to swap states and to send withheld values.
	swapErr error
	bulkErr error

	// reported is the state that was last logged.
	reported PeerState

	// stoppedAt is when it said that it stops. It is zero if it has been heard since.
	stoppedAt time.Time

	// heardAt is when its last state arrived.
	heardAt time.Time

	// These are from its last state.
	name, release string
	writer        gossip.Writer
	sequence      uint64
	seen          gossip.Seen
	seenOverrides gossip.Seen
	digest        gossip.Digest
	drained       map[Key]drainReport
	vips          map[string]VIPState
	failover      *gossip.Failover

	// offers is the last of its tables that this director has, and givenOffers the last of this director's that it was
	// sent or had.
	offers, givenOffers gossip.OfferTable

	// variations is from the last comparison; see [comparison.variations].
	variations []Difference
}

func (n *neighbour) title() string { return cmp.Or(n.name, n.addr.String()) }

// hasSentLaterThan reports whether another state has overtaken one of the peer's.
func (n *neighbour) hasSentLaterThan(s gossip.State) bool {
	return n.writer == s.Writer && n.sequence > s.Sequence
}

// update notes what a state says about the peer.
func (n *neighbour) update(s gossip.State) {
	hasRestarted := n.writer != s.Writer || !n.stoppedAt.IsZero()
	if hasRestarted {
		n.swapErr = nil
	}
	n.name = textfmt.OneLine(s.Name)
	n.release = textfmt.OneLine(s.Release)
	n.writer = s.Writer
	n.sequence = s.Sequence
	n.digest = s.Digest
	n.vips = s.VIPs
	n.failover = s.Failover
	n.seen = s.Seen.With(s.Withheld)
	n.seenOverrides = s.Seen.With(s.SeenOverrides)
	n.heardAt = time.Now()
	n.stoppedAt = time.Time{}
	if s.Stopping {
		n.stoppedAt = time.Now()
	}
}

// reach returns the state of the peer, but PeerAgrees also if it is behind.
func (n *neighbour) reach() PeerState {
	// A peer drops connections while it stops, which looks like a rejection.
	isStopping := time.Since(n.stoppedAt) <= pairTick
	switch {
	case errors.Is(n.swapErr, gossip.ErrRejected) && !isStopping:
		return PeerRejects
	case !n.stoppedAt.IsZero():
		return PeerStopped
	case n.swapErr != nil, n.writer == "":
		return PeerUnreachable
	}
	return PeerAgrees
}

func (n *neighbour) isInTouch() bool { return n.reach() == PeerAgrees }

// problem says why commands do not reach the peer. It is empty if they do, or are not expected to.
func (n *neighbour) problem() string {
	who := n.addr.String()
	if n.name != "" {
		who = n.name + " at " + who
	}
	reach := n.reach()
	switch {
	case reach == PeerRejects:
		return fmt.Sprintf("%s %v; it has a different secret or peer list, or is not responding", who, n.swapErr)
	case reach != PeerUnreachable, !n.isTried:
		return ""
	case n.swapErr == nil:
		return who + " sends no valid state; see its status"
	}
	return who + " " + failureText(n.swapErr)
}

// stopsKey has the stops in the saved state. Without it, a stopped peer counts as unreachable.
const stopsKey = "stopped_peers"

// peerStops has the peers that have shut down cleanly, and when. It outlives a restart of this director, which would
// otherwise report them as crashed.
type peerStops struct {
	saver history.Saver
	at    map[netip.AddrPort]time.Time
}

func newPeerStops(saver history.Saver, saved map[string][]byte) peerStops {
	var at map[netip.AddrPort]time.Time
	json.Unmarshal(saved[stopsKey], &at)
	s := peerStops{saver: saver, at: map[netip.AddrPort]time.Time{}}
	maps.Copy(s.at, at)
	return s
}

// note records when a peer has stopped. The zero time says that it runs.
func (s peerStops) note(peer netip.AddrPort, at time.Time) {
	if at.Equal(s.at[peer]) {
		return
	}
	s.at[peer] = at
	if at.IsZero() {
		delete(s.at, peer)
	}
	s.saver.Save(stopsKey, maps.Clone(s.at))
}
