package vrrp

import (
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/journal"
)

// peerPatience is how long a new process listens before it misses the peer of the last one. It is short enough
// that a problem which was open before the restart is not resolved meanwhile.
const peerPatience = 10 * time.Second

// knownPeers has for each vrrp, by name, the other directors that should be there. It outlives a restart, which would
// otherwise hide that one has gone.
type knownPeers struct {
	keeper   journal.Keeper
	expected map[string][]netip.Addr // the missing ones first, in the order in which they fell silent
	alive    map[string][]netip.Addr
}

// recallPeers returns what the last process knew. The keeper may be nil.
func recallPeers(keeper journal.Keeper) knownPeers {
	p := knownPeers{keeper: keeper, expected: map[string][]netip.Addr{}, alive: map[string][]netip.Addr{}}
	if keeper == nil {
		return p
	}
	for name, text := range keeper.Recall() {
		var all []netip.Addr
		var only netip.Addr // as 0.4.0 saves it
		switch {
		case json.Unmarshal(text, &all) == nil:
			p.expected[name] = all
		case json.Unmarshal(text, &only) == nil:
			p.expected[name] = []netip.Addr{only}
		}
	}
	return p
}

// note takes what the worker knows now.
func (p knownPeers) note(spec Spec, others attendance) {
	p.alive[spec.Name] = others.Alive
	missing, _ := p.missing(spec)
	missing = slices.DeleteFunc(missing, func(addr netip.Addr) bool { return slices.Contains(others.Stopped, addr) })
	missing = missing[max(0, len(missing)-maxFellows):]
	p.expect(spec.Name, append(missing, others.Alive...))
}

// missing returns the directors that should be heard and are not, and the last of them if no other is left. One that the
// policy no longer lists as a peer is not missed.
func (p knownPeers) missing(spec Spec) (all []netip.Addr, lastOfAll netip.Addr) {
	alive := p.alive[spec.Name]
	for _, addr := range p.expected[spec.Name] {
		isListed := len(spec.Peers) == 0 || slices.Contains(spec.Peers, addr)
		if isListed && !slices.Contains(alive, addr) {
			all = append(all, addr)
		}
	}
	if len(all) > 0 && len(alive) == 0 {
		lastOfAll = all[len(all)-1]
	}
	return all, lastOfAll
}

// expect sets the directors of a vrrp, and saves them if they have changed.
func (p knownPeers) expect(name string, all []netip.Addr) {
	if slices.Equal(all, p.expected[name]) {
		return
	}
	p.expected[name] = all
	switch {
	case p.keeper == nil:
	case len(all) == 0:
		p.keeper.Keep(name, nil)
	default:
		p.keeper.Keep(name, all)
	}
}

func (p knownPeers) forget(name string) {
	p.expect(name, nil)
	delete(p.expected, name)
	delete(p.alive, name)
}

// ForgetPeer makes the vrrp with a name stop waiting for the directors in [Status.Missing].
func (s *Set) ForgetPeer(name string) {
	s.locked(func() { s.peers.expect(name, s.peers.alive[name]) })
}
