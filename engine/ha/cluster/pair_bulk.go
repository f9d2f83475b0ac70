package cluster

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"net/netip"

	"luavs/engine/ha/gossip"
)

// This file keeps stored values from delaying commands: it decides when they travel apart.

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
