package vrrp

import (
	"fmt"
	"net/netip"
	"time"
)

const (
	// maxBatch is how many packets are read from a socket in one turn, so that a flood cannot starve the timers.
	maxBatch = 4096

	// floodPause is how long packets do not wake the loop after it has ignored one, so that a flood is read in batches.
	floodPause = 40 * time.Millisecond
)

// A sharedSocket carries the adverts of all instances on an interface. With one for each, the kernel would
// copy every advert to all of them.
type sharedSocket struct {
	conn

	// Closing stop closes the socket.
	stop chan struct{}

	// byID has the users of the socket. Two share an ID while one of them is stopping.
	byID map[uint8][]*instance
}

// assignSockets gives each instance the socket that it needs, and closes the others.
func (l *loop) assignSockets() (areAllOpen bool) {
	for _, s := range l.sockets {
		clear(s.byID)
	}
	areAllOpen = true
	for _, in := range l.instances {
		problem := ""
		if err := l.assignSocket(in); err != nil {
			problem = fmt.Sprintf("open a socket for VRRP: %v; LuaVS needs CAP_NET_RAW", err)
			areAllOpen = false
		}
		in.setProblem(socketProblem, problem)
	}
	for key, s := range l.sockets {
		if len(s.byID) == 0 {
			close(s.stop)
			delete(l.sockets, key)
		}
	}
	return areAllOpen
}

func (l *loop) assignSocket(in *instance) error {
	in.socket = nil
	if !in.Spec.usesVRRP() || in.site.advertTrouble != "" {
		return nil
	}
	name := in.Spec.Interface
	s, err := l.socketFor(socketKey{name: name, index: l.links.get(name).index, group: in.Spec.multicast()})
	if err != nil {
		return err
	}
	in.socket = s
	s.byID[in.Spec.ID] = append(s.byID[in.Spec.ID], in)
	return nil
}

// socketFor returns the socket with a key, and opens it if necessary.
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

// deliverAdverts passes the waiting packets to the instances, and reports whether any was ignored.
func (l *loop) deliverAdverts(now time.Time) (isFlooded bool) {
	for _, s := range l.sockets {
		for range maxBatch {
			p, ok := s.receive()
			if !ok {
				break
			}
			isAccepted := s.deliver(now, p)
			isFlooded = isFlooded || !isAccepted
		}
	}
	return isFlooded
}

// deliver passes a packet to the instances with its ID, and reports whether any has accepted it.
func (s *sharedSocket) deliver(now time.Time, p packet) (isAccepted bool) {
	for _, in := range s.byID[p.id()] {
		isValid := in.receive(now, p)
		isAccepted = isAccepted || isValid
	}
	return isAccepted
}

// sendTo sends an advert to all other directors of a spec. It describes the last failure, or returns "".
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
