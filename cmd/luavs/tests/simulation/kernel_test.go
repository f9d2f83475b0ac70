package simulation

import (
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// A kernel has the IPVS table and the addresses of a director, and carries its VRRP advertisements.
type kernel struct {
	*ipvs.Memory
	director *director
	inFlight []advert
	adverts  chan advert
	arrived  chan struct{}
	changed  chan struct{}

	// addresses has the time at which each was last renewed. The lock of the world guards it.
	addresses map[netip.Prefix]time.Time

	// hasServed has the servers that have been in rotation. The lock of the world guards it too.
	hasServed [spare + 1]bool

	// Until failsUntil, faults decides how each request ends. The same lock guards both.
	failsUntil time.Time
	faults     *rand.Rand

	// The same lock guards the rest.
	bootedAt   time.Time
	editedAt   time.Time // Another program last changed the table then.
	hasChanged bool      // The world has not looked since the last change, or start of the daemon.
	clients    [spare + 1]clients
	additions  []netip.AddrPort // The servers in the order in which they were last added.
}

// clients says until when a server has connections, and until when it has the sessions of sticky clients.
type clients struct{ connectedUntil, stickyUntil time.Time }

const latency = time.Millisecond

type advert struct {
	from, to netip.Addr
	body     []byte
}

func newKernel(d *director) *kernel {
	const socketBuffer = 4
	k := &kernel{
		Memory: ipvs.NewMemory(), director: d, adverts: make(chan advert, socketBuffer), arrived: make(chan struct{}, 1),
		changed: make(chan struct{}, 1), addresses: map[netip.Prefix]time.Time{netip.PrefixFrom(d.ip, 24): time.Now()},
	}
	k.faults = rand.New(rand.NewPCG(0, 0))
	k.edit(ipvs.AddService, foreignService, ipvs.Destination{})
	k.bootedAt, k.editedAt = time.Now(), time.Time{}
	must(k.SetSysctl("expire_nodest_conn", "1"))
	return k
}

func (k *kernel) Addresses() (all map[netip.Prefix]time.Time) {
	k.director.world.locked(func() { all = maps.Clone(k.addresses) })
	return all
}

func (k *kernel) AddAddress(address netip.Prefix, lifetime time.Duration) {
	w, renewed := k.director.world, time.Now()
	w.locked(func() {
		if k.director.isOff {
			return
		}
		if _, had := k.addresses[address]; !had {
			offer(k.changed, struct{}{})
		}
		k.addresses[address] = renewed
	})
	if lifetime == 0 {
		return
	}
	time.AfterFunc(lifetime, func() {
		if k.Addresses()[address].Equal(renewed) {
			k.RemoveAddress(address)
		}
	})
}

func (k *kernel) RemoveAddress(address netip.Prefix) {
	k.director.world.locked(func() { delete(k.addresses, address) })
	offer(k.changed, struct{}{})
}

func (k *kernel) AddressesChanged() <-chan struct{} { return k.changed }

func (k *kernel) SendAdvert(from, to netip.Addr, body []byte) {
	w := k.director.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if k.director.isCut || k.director.isOff {
		return
	}
	for _, d := range w.directors {
		if d.ip == to && d.hasProcess && !d.isOff && !d.isCut {
			// Timers of one moment fire in any order, but a link keeps the order of its packets.
			receiver := d.kernel
			receiver.inFlight = append(receiver.inFlight, advert{from, to, slices.Clone(body)})
			time.AfterFunc(latency, func() {
				w.locked(func() {
					offer(receiver.adverts, receiver.inFlight[0])
					receiver.inFlight = receiver.inFlight[1:]
				})
				offer(receiver.arrived, struct{}{})
			})
		}
	}
}

func (k *kernel) ReceiveAdvert() (from, to netip.Addr, body []byte) {
	select {
	case a := <-k.adverts:
		return a.from, a.to, a.body
	default:
		return from, to, nil
	}
}

func (k *kernel) AdvertArrived() <-chan struct{} { return k.arrived }

// offer sends a value unless the channel is full.
func offer[T any](to chan<- T, value T) {
	select {
	case to <- value:
	default:
	}
}
