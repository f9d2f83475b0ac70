package cluster

import (
	"maps"
	"net/netip"
	"reflect"

	"luavs/engine/ha/gossip"
	"luavs/engine/model/history"
)

// State implements [gossip.Director].
func (p *pair) State() gossip.State {
	g := p.g
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clock.states++
	s := gossip.State{Name: g.Name, Release: g.Version, Writer: g.clock.writer, Sequence: g.clock.states}
	if g.pair != p {
		return s
	}
	g.commit()
	s.Drained = g.drainedNow()
	s.VIPs = g.vips
	s.Failover = p.failover()
	s.Digest = g.Values.digest()
	g.exportOverrides(&s)
	if p.withholdsValues() {
		s.Withheld = maps.Clone(g.clock.seen)
	} else {
		g.exportValues(&s)
	}
	return s
}

// Merge implements [gossip.Director].
func (p *pair) Merge(s gossip.State) {
	p.change(func() { p.receive(s) })
	p.deliver()
}

// receive merges the records in a state, and notes what it says about its sender.
func (p *pair) receive(s gossip.State) {
	n := p.neighbourAt(s.From)
	if n == nil || p.node == nil || n.hasSentLaterThan(s) {
		return
	}
	lacking := p.g.merge(s)
	// A new run of the peer may be of another release, which needs another kind of state.
	if n.swapErr != nil || n.writer != s.Writer {
		p.node.Greet(n.addr)
	}
	hasNews := !reflect.DeepEqual(s.Failover, n.failover)
	n.update(s)
	p.matchOffers(n)
	if hasNews {
		p.compare()
	}
	n.drained = p.g.reportsIn(s, lacking)
	p.g.stops.note(n.addr, n.stoppedAt)
	p.reportReach(n)
}

// Swapped implements [gossip.Director].
func (p *pair) Swapped(addr netip.AddrPort, err error) {
	p.change(func() {
		n := p.neighbourAt(addr)
		n.isTried = true
		n.swapErr = err
		p.reportReach(n)
		p.noteTried()
	})
}

// noteTried lets the policies start once this director has all that its peers can give it.
func (p *pair) noteTried() {
	for _, n := range p.neighbours {
		hasMore := n.isInTouch() && !p.g.clock.seen.HasAll(n.seen)
		if !n.isTried || hasMore {
			return
		}
	}
	p.g.hasTried = true
}

// reportReach logs that a peer has come or gone.
func (p *pair) reportReach(n *neighbour) {
	g := p.g
	reach := n.reach()
	if !n.isTried || reach == n.reported {
		return
	}
	n.reported = reach
	switch reach {
	case PeerAgrees:
		g.Log.Info("peer joined", "peer", n.title())
		g.note(n.title(), history.Joined, "")
	case PeerStopped:
		g.Log.Info("peer stopped", "peer", n.title())
		g.note(n.title(), history.Left, "")
	default:
		g.Log.Warn("commands do not reach a peer", "peer", n.title(), "err", n.problem())
	}
}
