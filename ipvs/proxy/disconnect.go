package proxy

import (
	"maps"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// Disconnect resets the connections, and ends the flows, that clients have with an IP. Call it when the machine has
// lost that IP. Those clients can never reach the proxy again, so nothing else would tell the servers, which may hold
// locks for them. The services keep listening, for the return of the IP.
func (p *Proxy) Disconnect(ip netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.services) == 0 { // the workers may have ended
		return
	}
	for _, w := range p.workers {
		w.noteLost(ip)
	}
}

// noteLost makes the worker reset the connections with an IP. Any goroutine may call it.
func (w *worker) noteLost(ip netip.Addr) {
	w.mu.Lock()
	w.lost = append(w.lost, ip)
	w.mu.Unlock()
	w.wakeUp()
}

// resetLost ends the connections and flows with the IPs that were passed to noteLost.
func (w *worker) resetLost() {
	w.mu.Lock()
	lost := w.lost
	w.lost = nil
	w.mu.Unlock()
	if len(lost) == 0 {
		return
	}

	w.acceptBacklogs()
	for c := range w.connections {
		// A listener on all addresses has clients at other IPs too, so only the socket knows.
		if slices.Contains(lost, nameOf(c.client.fd).Addr()) {
			// Over IPv4, only a transparent socket may send its reset from an address that the machine no longer has.
			setOption(c.client.fd, unix.IPPROTO_IP, unix.IP_TRANSPARENT, 1)
			w.reset(c, endVIPLost)
		}
	}
	for _, f := range w.flows.byKey {
		if slices.Contains(lost, f.listener.addr.Addr()) || slices.Contains(lost, f.key.local) {
			w.endFlow(f, endVIPLost)
		}
	}
}

// acceptBacklogs accepts the connections that wait in the kernel, which would otherwise escape the reset. After a
// freeze of the process, there can be thousands.
func (w *worker) acceptBacklogs() {
	w.mu.Lock()
	listeners := slices.Collect(maps.Values(w.listeners))
	w.mu.Unlock()
	for _, l := range listeners {
		hasMore := !l.datagrams && !slices.Contains(w.full, l)
		for accepted := 0; hasMore && accepted <= backlog; accepted += acceptsAtOnce {
			hasMore = w.accept(l)
		}
	}
}
