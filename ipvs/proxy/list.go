package proxy

import (
	"iter"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// Connections yields the open TCP connections, the UDP flows, and the sticky clients as templates. Expires is zero for
// TCP connections.
func (p *Proxy) Connections(f ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error] {
	return func(yield func(ipvs.Connection, error) bool) {
		if err := f.Validate(); err != nil {
			yield(ipvs.Connection{}, err)
			return
		}
		for _, c := range p.list() {
			if f.Matches(c) && !yield(c, nil) {
				return
			}
		}
	}
}

// list holds the lock throughout, which keeps the workers from ending.
func (p *Proxy) list() (all []ipvs.Connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.services) == 0 { // the workers may have ended
		return nil
	}
	for _, w := range p.workers {
		w.call(func() { all = append(all, w.list()...) })
	}
	for _, s := range p.services {
		all = append(all, s.templates(p.second())...)
	}
	return all
}

func (w *worker) list() (all []ipvs.Connection) {
	for c := range w.connections {
		if client := peerOf(c.client.fd); client.IsValid() { // else the client has gone
			all = append(all, c.service.describe(client, c.to, c.state()))
		}
	}
	for _, f := range w.flows.byKey {
		entry := f.listener.service.describe(f.key.client, f.to, "UDP")
		entry.Expires = time.Duration(max(0, f.last+flowIdle-w.second())) * time.Second
		all = append(all, entry)
	}
	return all
}

// state returns the nearest of [ipvs.ConnectionStates].
func (c *connection) state() string {
	switch {
	case c.server.connecting:
		return "SYN_RECV"
	case c.client.hangup, c.server.hangup:
		return "FIN_WAIT"
	}
	return "ESTABLISHED"
}

// describe uses the addresses of the table, and not their stand-ins.
func (s *service) describe(client netip.AddrPort, to *destination, state string) ipvs.Connection {
	s.mu.Lock()
	defer s.mu.Unlock()
	return ipvs.Connection{Protocol: s.spec.Protocol, Client: client, Virtual: s.spec.Addr, Destination: to.Addr, State: state}
}

func (s *service) templates(now int64) (all []ipvs.Connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for client, v := range s.known {
		if v.until > now && v.to.serves() {
			all = append(all, ipvs.Connection{
				Protocol: s.spec.Protocol, Client: netip.AddrPortFrom(client, 0), Virtual: s.spec.Addr, Destination: v.to.Addr,
				State: "ASSURED", Expires: time.Duration(v.until-now) * time.Second, Template: true,
			})
		}
	}
	return all
}
