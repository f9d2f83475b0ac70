package simnet

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A Port is the only interface of a simulated director, with a cable to its peer. A simulated kernel that embeds one lets
// package vrrp hold real elections. Any goroutine may use it.
type Port struct {
	peer             *Port
	changed, arrived chan struct{}
	isCut            atomic.Bool

	mu          sync.Mutex
	addresses   map[netip.Prefix]time.Time
	inbox       []advert
	isUnplugged bool
}

type advert struct {
	from, to netip.Addr
	body     []byte
	arrival  time.Time
}

// advertLatency is how long an advert takes. Without it, the answer to a former master's last word would arrive in the
// instant in which that was sent. Both would then repeat themselves for ever, while virtual time stands still.
const advertLatency = time.Millisecond

// NewPorts returns two connected ports without addresses.
func NewPorts() (first, second *Port) {
	first, second = newPort(), newPort()
	first.peer, second.peer = second, first
	return first, second
}

func newPort() *Port {
	return &Port{changed: make(chan struct{}, 1), arrived: make(chan struct{}, 1), addresses: map[netip.Prefix]time.Time{}}
}

// DropAdverts discards the adverts that have not been read, as a new socket does.
func (p *Port) DropAdverts() {
	p.update(p.arrived, func() { p.inbox = nil })
}

// SetLink plugs the cable in or pulls it. Adverts that have not been read are lost.
func (p *Port) SetLink(isUp bool) {
	p.update(p.changed, func() {
		p.isUnplugged = !isUp
		p.inbox = nil
	})
}

// Cut drops all adverts from and to the port while its link stays up, or ends that.
func (p *Port) Cut(isCut bool) { p.isCut.Store(isCut) }

// HasLink reports whether the cable is plugged in.
func (p *Port) HasLink() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.isUnplugged
}

// update makes a change under the lock, and wakes the reader of a channel.
func (p *Port) update(wake chan<- struct{}, change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	select {
	case wake <- struct{}{}:
	default:
	}
}

// Addresses returns the addresses of the host, each with the time at which it was last added.
func (p *Port) Addresses() map[netip.Prefix]time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.addresses)
}

// AddAddress adds or renews an address, which never expires.
func (p *Port) AddAddress(address netip.Prefix, _ time.Duration) {
	p.update(p.changed, func() { p.addresses[address] = time.Now() })
}

// RemoveAddress removes an address, if the host has it.
func (p *Port) RemoveAddress(address netip.Prefix) {
	p.update(p.changed, func() { delete(p.addresses, address) })
}

// SendAdvert sends an advert to the other port, whatever its destination.
func (p *Port) SendAdvert(from, to netip.Addr, body []byte) {
	peer := p.peer
	if p.isCut.Load() || peer.isCut.Load() {
		return
	}
	peer.mu.Lock()
	defer peer.mu.Unlock()
	peer.inbox = append(peer.inbox, advert{from, to, slices.Clone(body), time.Now().Add(advertLatency)})
	time.AfterFunc(advertLatency, func() { peer.update(peer.arrived, func() {}) })
}

// ReceiveAdvert does not wait. If no advert has arrived, it returns a nil body.
func (p *Port) ReceiveAdvert() (from, to netip.Addr, body []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.inbox) == 0 || time.Now().Before(p.inbox[0].arrival) {
		return from, to, nil
	}
	oldest := p.inbox[0]
	p.inbox = p.inbox[1:]
	return oldest.from, oldest.to, oldest.body
}

// AddressesChanged receives a value after an address or the link has come or gone.
func (p *Port) AddressesChanged() <-chan struct{} { return p.changed }

// AdvertArrived receives a value after each arrival.
func (p *Port) AdvertArrived() <-chan struct{} { return p.arrived }
