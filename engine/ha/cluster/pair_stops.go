package cluster

import (
	"encoding/json"
	"maps"
	"net/netip"
	"time"

	"luavs/engine/model/history"
)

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
