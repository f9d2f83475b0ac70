package hosttest

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/ipvs"
)

// A LANKernel is a simulated kernel with a link to one peer, so that two daemons hold real elections in virtual time.
// Package vrrp recognises it by its methods.
type LANKernel struct {
	*ipvs.Memory
	peer             *LANKernel
	changed, arrived chan struct{}

	mu          sync.Mutex
	addresses   map[netip.Prefix]time.Time
	inbox       []lanAdvert
	isUnplugged bool
}

type lanAdvert struct {
	from, to netip.Addr
	body     []byte
	arrival  time.Time
}

// lanLatency is how long an advert takes. Without it, the answer to a former master's last word would arrive in the
// instant in which that was sent. Both would then repeat themselves for ever, while virtual time stands still.
const lanLatency = time.Millisecond

// NewLAN returns the connected kernels of 10.0.0.2 and 10.0.0.3.
func NewLAN() (first, second *LANKernel) {
	first, second = newLANKernel("10.0.0.2/24"), newLANKernel("10.0.0.3/24")
	first.peer, second.peer = second, first
	return first, second
}

func newLANKernel(address string) *LANKernel {
	return &LANKernel{
		Memory:    ipvs.NewMemory(),
		changed:   make(chan struct{}, 1),
		arrived:   make(chan struct{}, 1),
		addresses: map[netip.Prefix]time.Time{netip.MustParsePrefix(address): time.Now()},
	}
}

// DropAdverts discards the adverts that have not been read, as a new socket does.
func (k *LANKernel) DropAdverts() {
	k.update(k.arrived, func() { k.inbox = nil })
}

// SetLink plugs the cable in or pulls it. Adverts that have not been read are lost.
func (k *LANKernel) SetLink(isUp bool) {
	k.update(k.changed, func() {
		k.isUnplugged = !isUp
		k.inbox = nil
	})
}

func (k *LANKernel) HasLink() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.isUnplugged
}

// update makes a change under the lock, and wakes the reader of a channel.
func (k *LANKernel) update(wake chan<- struct{}, change func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	change()
	select {
	case wake <- struct{}{}:
	default:
	}
}

func (k *LANKernel) Addresses() map[netip.Prefix]time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.addresses)
}

func (k *LANKernel) AddAddress(address netip.Prefix, _ time.Duration) {
	k.update(k.changed, func() { k.addresses[address] = time.Now() })
}

func (k *LANKernel) RemoveAddress(address netip.Prefix) {
	k.update(k.changed, func() { delete(k.addresses, address) })
}

func (k *LANKernel) SendAdvert(from, to netip.Addr, body []byte) {
	peer := k.peer
	peer.mu.Lock()
	defer peer.mu.Unlock()
	peer.inbox = append(peer.inbox, lanAdvert{from, to, slices.Clone(body), time.Now().Add(lanLatency)})
	time.AfterFunc(lanLatency, func() { peer.update(peer.arrived, func() {}) })
}

func (k *LANKernel) ReceiveAdvert() (from, to netip.Addr, body []byte) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.inbox) == 0 || time.Now().Before(k.inbox[0].arrival) {
		return from, to, nil
	}
	oldest := k.inbox[0]
	k.inbox = k.inbox[1:]
	return oldest.from, oldest.to, oldest.body
}

func (k *LANKernel) AddressesChanged() <-chan struct{} { return k.changed }
func (k *LANKernel) AdvertArrived() <-chan struct{}    { return k.arrived }
