package cluster

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/gossip"
	"luavs/engine/model/history"
)

// pairTick is how often a pair looks for expired records and a changed secret.
const pairTick = time.Second

// A pair does all the talking with the peers of one Connection, as a session does with etcd. It is usually two
// directors, but may be more. The lock of the group guards it.
type pair struct {
	g *Group
	Connection

	// node is nil while the director does not listen.
	node       *gossip.Node
	neighbours []*neighbour

	// These are as they were when the node was last asked to spread the state.
	spreadSeen      gossip.Seen
	spreadOverrides gossip.Seen
	spreadDrained   map[string][]string

	// These are zero until [Group.ReportOffers] is called.
	own    Offers
	offers gossip.OfferTable
}

// newPair returns nil unless a spec has peers.
func newPair(g *Group, spec *Spec) *pair {
	if spec == nil || len(spec.Peers) == 0 {
		return nil
	}
	p := &pair{g: g, Connection: spec.Connection}
	p.useNode(nil)
	return p
}

// useNode starts afresh with a node, or with none.
func (p *pair) useNode(node *gossip.Node) {
	p.node = node
	p.neighbours = nil
	for _, addr := range p.Peers {
		if node == nil || addr != node.Addr() {
			p.neighbours = append(p.neighbours, &neighbour{addr: addr, stoppedAt: p.g.stops.at[addr]})
		}
	}
}

// change changes the group, unless it has another connection by now.
func (p *pair) change(f func()) {
	p.g.change(func() {
		if p.g.pair == p {
			f()
		}
	})
}

// run takes part until ctx ends. It listens anew after a failure, and whenever the secret changes.
func (p *pair) run(ctx context.Context) {
	p.change(p.g.adoptRecords)
	for ctx.Err() == nil {
		err := p.serve(ctx)
		if err != nil {
			p.change(func() { p.fail(err) })
			pause(ctx, pairTick)
		}
	}
}

// fail records why the director cannot listen. Only the first failure in a row is logged.
func (p *pair) fail(err error) {
	g := p.g
	text := failureText(err)
	if g.failure == "" {
		g.Log.Warn("cannot listen for peers; commands stay on this director", "err", text,
			"fix", "check that the port of share is free, its secret is readable, and peers has an address of this director")
		g.note(g.Name, history.Problem, text)
	}
	g.hasTried = true
	g.failure = text
	p.useNode(nil)
}

// serve runs a node until ctx ends or the secret changes.
func (p *pair) serve(ctx context.Context) error {
	key, err := p.g.Host.ReadKey(p.SecretFile)
	if err != nil {
		return fmt.Errorf("secret_file: %w", err)
	}
	node, err := gossip.Listen(p.g.Host, p.Peers, p)
	if err != nil {
		return err
	}
	p.change(func() {
		p.g.failure = ""
		p.useNode(node)
	})
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	running.Go(func() { p.keepPublishing(ctx) })
	running.Go(func() {
		p.awaitOtherKey(ctx, key)
		cancel()
	})
	err = node.Run(ctx, key)
	cancel()
	running.Wait()
	return err
}

// awaitOtherKey returns when the file has another valid secret, or ctx ends.
func (p *pair) awaitOtherKey(ctx context.Context, used gossip.Key) {
	for pause(ctx, pairTick) {
		key, err := p.g.Host.ReadKey(p.SecretFile)
		if err == nil && key != used {
			return
		}
	}
}

func (p *pair) keepPublishing(ctx context.Context) {
	for ctx.Err() == nil {
		p.g.Overrides.settle()
		p.g.locked(p.publish)
		p.deliver()
		select {
		case <-p.g.toWrite:
		case <-time.After(pairTick):
		case <-ctx.Done():
		}
	}
}

// publish has the state spread if it has changed. That includes what was merged, so a peer learns that its
// changes have arrived.
func (p *pair) publish() {
	g := p.g
	if g.pair != p {
		return
	}
	g.Overrides.tidy()
	g.Values.tidy()
	g.commit()
	drained := g.drainedNow()
	hasNews := !maps.Equal(g.clock.seen, p.spreadSeen) || !maps.Equal(g.clock.seenOverrides, p.spreadOverrides)
	if hasNews || !maps.EqualFunc(drained, p.spreadDrained, slices.Equal) {
		p.spreadSeen = maps.Clone(g.clock.seen)
		p.spreadOverrides = maps.Clone(g.clock.seenOverrides)
		p.spreadDrained = drained
		p.node.Spread()
	}
}

func (p *pair) deliver() {
	p.g.Overrides.deliver()
	p.g.Values.deliver()
}

func (p *pair) neighbourAt(addr netip.AddrPort) *neighbour {
	for _, n := range p.neighbours {
		if n.addr == addr {
			return n
		}
	}
	return nil
}

// sync is [Records.Sync] for a pair. It waits only for the peers that are in touch.
func (p *pair) sync(ctx context.Context, r *Records) (sent bool) {
	var last gossip.Version
	p.change(func() {
		p.g.commit()
		last = p.g.clock.last()
	})
	hasLast := func(n *neighbour) bool {
		if r.areOverrides() {
			return n.seenOverrides.Has(last)
		}
		return n.seen.Has(last)
	}
	isAwaited := func(n *neighbour) bool { return n.isInTouch() && !hasLast(n) }
	isAway := func(n *neighbour) bool { return !n.isInTouch() }
	p.g.awaitBriefly(ctx, func() bool {
		if slices.ContainsFunc(p.neighbours, isAwaited) {
			return false
		}
		sent = !slices.ContainsFunc(p.neighbours, isAway)
		return true
	})
	return sent
}
