package vrrp

import (
	"encoding/json"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// peerPatience is how long a new process listens before it misses the peer of the last one. It is short enough
// that a problem which was open before the restart is not resolved meanwhile.
const peerPatience = 10 * time.Second

// stopsPrefix and the name of a vrrp are the key under which its stops are saved.
const stopsPrefix = "stopped/"

// stops says when some directors have stopped cleanly.
type stops map[netip.Addr]time.Time

// knownPeers has for each vrrp, by name, the other directors that should be there. It outlives a restart, which would
// otherwise hide that one has gone.
type knownPeers struct {
	saver history.Saver

	// expected has the missing directors in the order in which they fell silent, followed by those that are alive.
	expected map[string][]netip.Addr
	alive    map[string][]netip.Addr
	stopped  map[string]stops
}

// recallPeers returns what the last process knew. The saver may be nil.
func recallPeers(saver history.Saver) knownPeers {
	p := knownPeers{
		saver:    saver,
		expected: map[string][]netip.Addr{},
		alive:    map[string][]netip.Addr{},
		stopped:  map[string]stops{},
	}
	if saver != nil {
		for key, record := range saver.Recall() {
			p.restore(key, record)
		}
	}
	return p
}

// restore reads a saved record, which is a list of directors or the stops of a vrrp. It ignores anything else.
func (p knownPeers) restore(key string, record []byte) {
	var all []netip.Addr
	if err := json.Unmarshal(record, &all); err == nil {
		p.expected[key] = all
		return
	}
	var stopped stops
	if err := json.Unmarshal(record, &stopped); err == nil {
		name := strings.TrimPrefix(key, stopsPrefix)
		p.stopped[name] = stopped
	}
}

// note takes what the worker knows now. An expected director that has said farewell counts as stopped from now on.
func (p knownPeers) note(spec Spec, others attendance) {
	p.alive[spec.Name] = others.Alive
	stopped := p.expectedBack(spec)
	var crashed []netip.Addr
	for _, addr := range p.missing(spec) {
		if !slices.Contains(others.Stopped, addr) {
			crashed = append(crashed, addr)
		} else if len(stopped) < maxOthers {
			stopped[addr] = time.Now()
		}
	}
	p.setStopped(spec.Name, stopped)

	excess := max(0, len(crashed)-maxOthers)
	p.expect(spec.Name, append(crashed[excess:], others.Alive...))
}

// missing returns the directors that should be heard and are not.
func (p knownPeers) missing(spec Spec) []netip.Addr {
	var all []netip.Addr
	for _, addr := range p.expected[spec.Name] {
		if p.isAway(spec, addr) {
			all = append(all, addr)
		}
	}
	return all
}

// lost returns the director that went missing last if no other is left, and the zero address otherwise.
func (p knownPeers) lost(spec Spec) netip.Addr {
	missing := p.missing(spec)
	if len(missing) == 0 || len(p.alive[spec.Name]) > 0 {
		return netip.Addr{}
	}
	return missing[len(missing)-1]
}

// isAway reports whether a director is not heard, although the policy still allows it as a peer.
func (p knownPeers) isAway(spec Spec, addr netip.Addr) bool {
	return spec.allowsPeer(addr) && !slices.Contains(p.alive[spec.Name], addr)
}

// expectedBack returns a new map with the directors that have stopped cleanly, and are still away.
func (p knownPeers) expectedBack(spec Spec) stops {
	away := stops{}
	for addr, at := range p.stopped[spec.Name] {
		if p.isAway(spec, addr) {
			away[addr] = at
		}
	}
	return away
}

// setStopped sets the stops of a vrrp, and saves them if they have changed.
func (p knownPeers) setStopped(name string, all stops) {
	if maps.Equal(all, p.stopped[name]) {
		return
	}
	p.stopped[name] = all
	saveOrDelete(p.saver, stopsPrefix+name, all, len(all) > 0)
}

// expect sets the directors of a vrrp, and saves them if they have changed.
func (p knownPeers) expect(name string, all []netip.Addr) {
	if slices.Equal(all, p.expected[name]) {
		return
	}
	p.expected[name] = all
	saveOrDelete(p.saver, name, all, len(all) > 0)
}

// forget deletes all that is known of a vrrp that is no longer declared.
func (p knownPeers) forget(name string) {
	p.expect(name, nil)
	p.setStopped(name, nil)
	delete(p.stopped, name)
	delete(p.expected, name)
	delete(p.alive, name)
}

// ForgetPeer makes the vrrp with a name stop waiting for the directors in [Status.Missing] and [Status.Stopped].
func (s *Set) ForgetPeer(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peers.expect(name, s.peers.alive[name])
	s.peers.setStopped(name, nil)
}
