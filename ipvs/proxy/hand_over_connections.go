package proxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"luavs/ipvs"
)

// In an upgrade, the open connections and flows move to the successor. Clients and servers notice nothing, because the
// kernel keeps the sockets. Connections move in small batches, and only those of one batch stand still. Flows come last,
// and move while neither process reads datagrams, because a datagram that missed its flow would begin another one.

// Pass gives all clients to the process that calls [Proxy.Receive], and returns how many connections and flows it has
// passed. After an error, this proxy still has the others. Either way, new clients wait in their sockets until
// [Proxy.Resume]. Nothing else may change the proxy meanwhile.
func (p *Proxy) Pass(to Channel) (passed int, err error) {
	t := transfer{from: p, to: to}
	err = t.passConnections()
	if err == nil {
		err = t.passFlows()
	}
	if err == nil {
		err = to.give(batch{IsLast: true})
	}
	if err != nil {
		return t.passed, fmt.Errorf("pass on the open connections: %w", err)
	}
	return t.passed, nil
}

// A transfer is one call of [Proxy.Pass].
type transfer struct {
	from   *Proxy
	to     Channel
	passed int
}

func (t *transfer) passConnections() error {
	t.from.postpone(ipvs.TCP)
	for _, w := range t.from.workers {
		var all []*connection
		w.call(func() { all = slices.Collect(w.connections) })
		for some := range slices.Chunk(all, connectionsOfBatch) {
			var b batch
			w.call(func() { b.Connections = w.detachConnections(some) })
			if err := t.give(b); err != nil {
				t.from.attach(b, w)
				return err
			}
		}
	}
	return nil
}

func (t *transfer) passFlows() error {
	t.from.postpone(ipvs.UDP)
	var left []passedFlow
	for _, w := range t.from.workers {
		w.call(func() { left = append(left, w.detachFlows()...) })
	}
	// A worker needs its flows in the order in which they expire, and may get those of several workers.
	slices.SortStableFunc(left, func(a, b passedFlow) int { return cmp.Compare(b.IdleSeconds, a.IdleSeconds) })
	for len(left) > 0 {
		size := min(len(left), filesOfBatch)
		if err := t.give(batch{Flows: left[:size]}); err != nil {
			t.from.attach(batch{Flows: left}, nil)
			return err
		}
		left = left[size:]
	}
	return nil
}

func (t *transfer) give(b batch) error {
	if err := t.to.give(b); err != nil {
		return err
	}
	closeAll(b.files())
	t.passed += len(b.Connections) + len(b.Flows)
	return nil
}

// postpone leaves the new clients of a protocol in their sockets, until [Proxy.Resume].
func (p *Proxy) postpone(protocol ipvs.Protocol) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isFinishing = true
	for _, s := range p.services {
		if s.key.Protocol == protocol {
			p.unlisten(s)
			p.postponed = append(p.postponed, s.listeners...)
		}
	}
}

// Resume accepts clients again after [Proxy.Pass], for when the successor has failed.
func (p *Proxy) Resume() (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.postponed {
		if !l.service.hasEnded.Load() {
			err = errors.Join(err, p.serveAt(l))
		}
	}
	p.postponed = nil
	return err
}

// Receive takes what [Proxy.Pass] gives, and ends the effects of [Options.AwaitsConnections]. Call it after
// [Proxy.TakeOver]. After an error, the other process goes on, so this proxy should be closed.
func (p *Proxy) Receive(from Channel) error {
	for turn := 0; ; turn++ {
		b, err := from.take()
		if err != nil {
			return fmt.Errorf("take over the open connections: %w", err)
		}
		p.attach(b, p.workers[turn%len(p.workers)])
		if b.IsLast {
			p.stopAwaiting()
			return p.Resume()
		}
	}
}

func (p *Proxy) stopAwaiting() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.options.AwaitsConnections = false
	p.await(nil)
}

// await makes room for the connections of a snapshot, instead of those of an earlier one. The caller holds the lock.
func (p *Proxy) await(from Snapshot) {
	for key, s := range p.services {
		s.setAwaited(from[key].Destinations)
	}
	var connections int64
	for key, saved := range from {
		for _, d := range saved.Destinations {
			if key.Protocol == ipvs.TCP {
				connections += int64(d.Active)
			}
		}
	}
	p.reserveFiles(connections)
}

// reserveFiles keeps new clients from using the file descriptors of so many connections, which could not arrive
// without them. The caller holds the lock.
func (p *Proxy) reserveFiles(connections int64) {
	p.files.connections.Add((p.reserved - connections) * filesOfConnection)
	p.reserved = connections
}

// attach gives the connections of a batch to a worker, and its flows to the workers of their listeners. Those whose
// destination is no longer in the table end as if they had been here at its deletion.
func (p *Proxy) attach(b batch, w *worker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.services) == 0 { // The workers may have ended.
		for _, fd := range b.files() {
			resetOnClose(int32(fd))
			closeNow(int32(fd))
		}
		return
	}

	steps := map[*worker][]func(){}
	for _, c := range b.Connections {
		s := p.serviceOf(c.passedRoute)
		steps[w] = append(steps[w], func() { w.attachConnection(s, c) })
	}
	for _, f := range b.Flows {
		l := p.listenerOf(f)
		owner := p.workerOf(l)
		steps[owner] = append(steps[owner], func() { owner.attachFlow(l, f) })
	}
	for owner, all := range steps {
		owner.call(func() {
			for _, step := range all {
				step()
			}
		})
	}
	p.reserveFiles(max(0, p.reserved-int64(len(b.Connections))))
}

func (p *Proxy) serviceOf(r passedRoute) *service {
	if s := p.services[r.Service]; s != nil {
		return s
	}
	return endedService(r.Service)
}

func (p *Proxy) listenerOf(f passedFlow) *listener {
	for _, l := range p.serviceOf(f.passedRoute).listeners {
		if l.addr == f.Listener {
			return l
		}
	}
	return &listener{service: endedService(f.Service), closed: true}
}
