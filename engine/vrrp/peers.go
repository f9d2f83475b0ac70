package vrrp

import (
	"encoding/json"
	"net/netip"
	"time"

	"luavs/engine/journal"
)

// peerPatience is how long a new process listens before it misses the peer of the last one. It is short enough
// that a problem which was open before the restart is not resolved meanwhile.
const peerPatience = 10 * time.Second

// lastPeers has for each vrrp, by name, the other director that was last known. It outlives a restart, which would
// otherwise hide that this director has gone.
type lastPeers struct {
	keeper      journal.Keeper
	last, saved map[string]netip.Addr
}

// recallPeers returns what the last process knew. The keeper may be nil.
func recallPeers(keeper journal.Keeper) lastPeers {
	p := lastPeers{keeper: keeper, last: map[string]netip.Addr{}, saved: map[string]netip.Addr{}}
	if keeper == nil {
		return p
	}
	for name, text := range keeper.Recall() {
		var peer netip.Addr
		if json.Unmarshal(text, &peer) == nil {
			p.last[name], p.saved[name] = peer, peer
		}
	}
	return p
}

// note takes the peer that is known now, or the zero Addr. It saves only the first peer and a lost one, because
// several backups take turns all the time.
func (p lastPeers) note(name string, known netip.Addr) {
	if known.IsValid() {
		p.last[name] = known
	}
	isDue := !known.IsValid() || !p.saved[name].IsValid()
	if isDue && p.keeper != nil && p.saved[name] != p.last[name] {
		p.saved[name] = p.last[name]
		p.keeper.Keep(name, p.last[name])
	}
}

func (p lastPeers) forget(name string) {
	if p.saved[name].IsValid() {
		p.keeper.Keep(name, nil)
	}
	delete(p.last, name)
	delete(p.saved, name)
}

// ForgetPeer makes the vrrp with a name stop missing its [Status.LostPeer].
func (s *Set) ForgetPeer(name string) {
	s.locked(func() { s.peers.forget(name) })
}
