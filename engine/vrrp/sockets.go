package vrrp

import (
	"fmt"
	"net/netip"
	"time"
)

const (
	maxBatch   = 4096                  // packets that are read from a socket before the timers are looked at
	floodPause = 40 * time.Millisecond // after packets that do not count, so that many are read at once
)

// A sharedSocket carries the adverts of all instances on an interface. With one for each, the kernel would
// copy every advert to all of them.
type sharedSocket struct {
	conn
	stop chan struct{}
	byID map[uint8][]*instance // two while one of them ends
}

// connect gives each instance the socket that it needs, closes the others, and reports whether all opened.
func (l *loop) connect() (complete bool) {
	complete = true
	for _, s := range l.sockets {
		clear(s.byID)
	}
	for _, in := range l.instances {
		in.socket = nil
		if in.Spec.ID == 0 || in.site.mute != "" {
			in.report(socketProblem, "")
			continue
		}
		s, err := l.socketFor(socketKey{in.Spec.Interface, l.links.get(in.Spec.Interface).index, in.Spec.multicast()})
		if err != nil {
			in.report(socketProblem, fmt.Sprintf("open a socket for VRRP: %v; LuaVS needs CAP_NET_RAW", err))
			complete = false
			continue
		}
		in.report(socketProblem, "")
		in.socket = s
		s.byID[in.Spec.ID] = append(s.byID[in.Spec.ID], in)
	}
	for key, s := range l.sockets {
		if len(s.byID) == 0 {
			close(s.stop)
			delete(l.sockets, key)
		}
	}
	return complete
}

func (l *loop) socketFor(key socketKey) (*sharedSocket, error) {
	if s := l.sockets[key]; s != nil {
		return s, nil
	}
	c, err := l.net.open(key)
	if err != nil {
		return nil, err
	}
	s := &sharedSocket{conn: c, stop: make(chan struct{}), byID: map[uint8][]*instance{}}
	l.sockets[key] = s
	l.helpers.Go(func() { c.watch(l.packets, s.stop) })
	return s, nil
}

// deliver passes the adverts that wait to the instances, and reports whether there were other packets.
func (s *sharedSocket) deliver(now time.Time) (flooded bool) {
	for range maxBatch {
		p, ok := s.receive()
		if !ok {
			break
		}
		counts := false
		for _, in := range s.byID[p.id()] {
			counts = in.receive(now, p) || counts
		}
		flooded = flooded || !counts
	}
	return flooded
}

// sendTo sends an advert to the other directors of a spec, and returns what went wrong.
func (s *sharedSocket) sendTo(spec Spec, self netip.Addr, encode func(to netip.Addr) packet) (problem string) {
	receivers := spec.Peers
	if len(receivers) == 0 {
		receivers = []netip.Addr{spec.multicast()}
	}
	for _, to := range receivers {
		if to == self {
			continue
		}
		if err := s.send(encode(to)); err != nil {
			problem = fmt.Sprintf("send an advertisement to %v: %v", to, err)
		}
	}
	return problem
}
