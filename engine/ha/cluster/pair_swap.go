package cluster

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"reflect"

	"luavs/engine/ha/gossip"
	"luavs/engine/model/history"
)

// Peers swap their complete states. Stored values that are large enough to delay a command are sent separately, in bulk.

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

const (
	// maxSwappedValues is how many bytes of stored values may travel with the commands.
	maxSwappedValues = 32 << 10

	// recordOverhead is roughly what the encoding adds to the name and the value of a record, in bytes.
	recordOverhead = 150
)

// withholdsValues reports whether swaps leave out the stored values.
func (p *pair) withholdsValues() bool { return p.g.Values.exceed(maxSwappedValues) }

// exceed reports whether the committed records take more than some bytes in a state.
func (r *Records) exceed(limit int) bool {
	size := 0
	for k, s := range r.all() {
		if s.Stored.Value != nil {
			size += len(k.Name) + len(s.Stored.Value) + recordOverhead
		}
	}
	return size > limit
}

// digest identifies the committed records by their versions, in any order.
func (r *Records) digest() gossip.Digest {
	var all [sha256.Size]byte
	for _, s := range r.all() {
		if s.Stored.Value != nil {
			one := sha256.Sum256(fmt.Appendf(nil, "%s %d", s.Version.Writer, s.Version.Number))
			subtle.XORBytes(all[:], all[:], one[:])
		}
	}
	return gossip.Digest(hex.EncodeToString(all[:]))
}

// owesBulk reports whether a peer lacks values that no swap will bring it.
func (p *pair) owesBulk(n *neighbour) bool {
	isBehind := n.isInTouch() && !n.seen.HasAll(p.g.clock.seen)
	return isBehind && p.withholdsValues() && n.digest != p.g.Values.digest()
}

// Bulk implements [gossip.Director].
func (p *pair) Bulk(addr netip.AddrPort) (s gossip.State, isOwed bool) {
	p.g.mu.Lock()
	defer p.g.mu.Unlock()
	if p.g.pair != p {
		return s, false
	}
	p.g.commit()
	n := p.neighbourAt(addr)
	if p.owesOffers(n) {
		s.Offers = p.giveOffers(n)
	}
	if !p.owesBulk(n) {
		n.bulkErr = nil
		return s, s.Offers != nil
	}
	p.g.exportOverrides(&s)
	p.g.exportValues(&s)
	return s, true
}

// SentBulk implements [gossip.Director].
func (p *pair) SentBulk(addr netip.AddrPort, err error) {
	p.change(func() {
		// Offers that did not arrive are sent again after the next swap. Only missing values are a problem.
		n := p.neighbourAt(addr)
		if err == nil || p.owesBulk(n) {
			n.bulkErr = err
		}
	})
}

// MergeBulk implements [gossip.Director]. The state may be minutes old, so it says nothing of how the peer is now.
func (p *pair) MergeBulk(s gossip.State) {
	p.change(func() {
		p.g.merge(s)
		p.receiveOffers(s)
	})
	p.deliver()
	p.change(p.noteTried)
}
