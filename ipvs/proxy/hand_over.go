package proxy

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// Sockets are those at which services are served. Two processes can have copies of them, so that one takes
// over from the other and no client is refused.
type Sockets map[ipvs.ServiceKey]*os.File

// Close closes the copies.
func (s Sockets) Close() {
	for _, f := range s {
		f.Close()
	}
}

// Sockets returns copies of the sockets, for the [Options] of the process that takes over. This one serves
// them, too, until [Proxy.Pass] or [Proxy.Close].
func (p *Proxy) Sockets() (Sockets, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := Sockets{}
	for key, s := range p.services {
		names := []ipvs.ServiceKey{key, nameOfSecondSocket(key, s.firstListener())}
		for i, l := range s.listeners {
			fd, err := unix.FcntlInt(uintptr(l.fd), unix.F_DUPFD_CLOEXEC, 0)
			if err != nil {
				all.Close()
				return nil, fmt.Errorf("copy the socket of %v: %w", key, err)
			}
			all[names[i]] = os.NewFile(uintptr(fd), key.String())
		}
	}
	p.handsOver = true
	return all, nil
}

// nameOfSecondSocket returns the key in [Sockets] of the socket at the declared address of a service that has a
// stand-in. The key of the service names the stand-in, as all versions expect. No other service can be listening at the
// address of the stand-in, so that is free as a name.
func nameOfSecondSocket(key ipvs.ServiceKey, standIn *listener) ipvs.ServiceKey {
	key.Addr = standIn.addr
	return key
}

// TakeOver accepts clients at the sockets in the options. A service that [Proxy.Restore] has not added accepts
// them as soon as it has a destination, and TakeOver waits for that until ctx ends. After it, the process that served
// them can pass on its connections.
func (p *Proxy) TakeOver(ctx context.Context) {
	for !p.hasTakenOver() && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(10 * time.Millisecond):
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.options.Sockets.Close()
	p.options.Sockets = nil
	p.unserved = append(p.unserved, p.restored...)
	p.restored = nil
	for _, s := range p.unserved {
		s.firstListener().adopted = false
	}
	p.serveNew()
}

func (p *Proxy) hasTakenOver() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.options.Sockets)+len(p.unserved) == 0
}

// adopt returns the socket of an earlier process for a service, or nil.
func (p *Proxy) adopt(key ipvs.ServiceKey) (*listener, error) {
	f := p.options.Sockets[key]
	if f == nil {
		return nil, nil
	}
	defer f.Close()
	delete(p.options.Sockets, key)
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("take over the socket of %v: %w", key, err)
	}
	l := &listener{fd: fd, tag: newListenerTag(), addr: nameOf(int32(fd)), datagrams: key.Protocol == ipvs.UDP, adopted: true}
	return l, nil
}

// serveNew accepts clients of new services. One with the socket of an earlier process waits for its first
// destination, because that process still serves it.
func (p *Proxy) serveNew() {
	waiting := p.unserved[:0]
	for _, s := range p.unserved {
		key := s.spec.ServiceKey
		switch {
		case p.services[key] != s: // it was deleted
		case s.firstListener().adopted && !s.hasDestinations():
			waiting = append(waiting, s)
		case p.serve(s) != nil: // there is no memory for it; the table then shows that it is missing
			p.endService(key)
			p.table.Apply([]ipvs.Change{{Op: ipvs.DelService, Service: s.spec}})
		case p.options.OnListen != nil:
			p.options.OnListen(key, s.firstListener().addr)
		}
	}
	p.unserved = waiting
}

// serve makes workers accept the clients of a service.
func (p *Proxy) serve(s *service) (err error) {
	for _, l := range s.listeners {
		err = errors.Join(err, p.serveAt(l))
	}
	p.retrySecond(s)
	return err
}

func (p *Proxy) serveAt(l *listener) (err error) {
	workers := p.workers
	if l.datagrams && p.options.AwaitsConnections {
		p.postponed = append(p.postponed, l)
		return nil
	}
	if l.datagrams {
		workers = []*worker{p.workerOf(l)}
	}
	for _, w := range workers {
		err = errors.Join(err, w.listen(l))
	}
	return err
}

// workerOf returns the worker of a UDP listener. A flow belongs to one worker, and so do all datagrams of its client.
func (p *Proxy) workerOf(l *listener) *worker { return p.workers[int(l.tag)%len(p.workers)] }

// BeginStop makes the connection log keep the lines of all connections that the stop ends, however many they are. Close
// does that too, so it is needed only before a [Proxy.Disconnect] that is part of the stop.
func (p *Proxy) BeginStop() { p.log.beginStop() }

// Close accepts no more clients. It gives open TCP connections a second to finish, resets the others, and
// returns when the workers have ended.
func (p *Proxy) Close() error { return p.Finish(time.Second) }

// Finish is as Close, with another limit for open connections.
func (p *Proxy) Finish(limit time.Duration) error {
	p.stopListening()
	began := time.Now()
	for time.Since(began) < limit && p.active() > 0 {
		time.Sleep(10 * time.Millisecond)
	}
	p.BeginStop()
	err := p.Flush()
	p.end.Do(func() {
		for _, w := range p.workers {
			w.stop()
		}
		p.log.close()
	})
	return err
}

// stopListening refuses new TCP connections, or leaves all clients to the process that takes over. Services
// stay in the table.
func (p *Proxy) stopListening() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isFinishing = true
	for _, s := range p.services {
		if s.isUDP() && !p.handsOver {
			continue
		}
		p.unlisten(s)
		if !s.isUDP() { // answers to datagrams still need them
			s.closeListeners()
		}
	}
}

// active returns the number of open TCP connections.
func (p *Proxy) active() (n uint32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.services {
		if !s.isUDP() {
			n += s.active()
		}
	}
	return n
}
