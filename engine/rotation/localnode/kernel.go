package localnode

import (
	"errors"
	"maps"
	"net/netip"
	"slices"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Kernel is an IPVS table in which services can be pinned. Its Table and Apply behave as if none were. It is
// for one goroutine.
type Kernel struct {
	actual   plan.Kernel
	declared func(ipvs.ServiceKey) ipvs.Service
	pins     map[ipvs.ServiceKey]*pin
}

// NewKernel returns a kernel that takes over the pins that it finds in actual, with the declared settings of
// their services.
func NewKernel(actual plan.Kernel, declared func(ipvs.ServiceKey) ipvs.Service) *Kernel {
	return &Kernel{actual: actual, declared: declared, pins: map[ipvs.ServiceKey]*pin{}}
}

// Table returns services as a master would have them. If another program has damaged a pin, the service is no
// longer pinned and is returned as it is, so that the engine restores it like any other drift.
func (k *Kernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := k.actual.Table(keys...)
	if err != nil {
		return nil, err
	}
	intact := map[ipvs.ServiceKey]*pin{}
	for i := range table {
		e := &table[i]
		p := k.pins[e.ServiceKey]
		if p == nil {
			p = recognise(e, k.declared(e.ServiceKey))
		} else if !p.isIntact(e) {
			continue
		}
		if p != nil {
			intact[e.ServiceKey], *e = p, p.hide(*e)
		}
	}
	for _, key := range keys {
		k.Forget(key)
	}
	maps.Copy(k.pins, intact)
	return table, nil
}

// Apply applies changes, and leaves pinned services pinned.
func (k *Kernel) Apply(changes []ipvs.Change) []error {
	if len(k.pins) == 0 {
		return k.actual.Apply(changes)
	}
	changes = slices.Clone(changes)
	for i, c := range changes {
		key := c.Service.ServiceKey
		if c.Op == ipvs.DelService {
			k.Forget(key)
		} else if p := k.pins[key]; p != nil {
			changes[i] = p.translate(c)
		}
	}
	return k.actual.Apply(changes)
}

// PinnedTo returns the server to which a service is pinned, or the zero address.
func (k *Kernel) PinnedTo(key ipvs.ServiceKey) netip.AddrPort {
	if p := k.pins[key]; p != nil {
		return p.local.Addr
	}
	return netip.AddrPort{}
}

// Pin gives all new connections of a service that is not pinned to a server, which its entry need not have.
func (k *Kernel) Pin(e *ipvs.Entry, local ipvs.Destination) error {
	p := &pin{spec: e.Service, local: local, lastWeight: max(1, local.Weight)}
	op := ipvs.AddDestination
	if d := plan.DestinationAt(e, local.Addr); d != nil {
		op = ipvs.SetDestination
		p.setLocal(d.Destination, true)
	}
	// The scheduler goes first and alone: the kernel may lack it, and no other may see that weight.
	for _, c := range []ipvs.Change{{Op: ipvs.SetService, Service: p.service()}, p.change(op, p.destination())} {
		if err := errors.Join(k.actual.Apply([]ipvs.Change{c})...); err != nil {
			return err
		}
	}
	k.pins[e.ServiceKey] = p
	return nil
}

// Unpin makes a service balance again, if it is pinned. After an error, read the service again.
func (k *Kernel) Unpin(key ipvs.ServiceKey) error {
	p := k.pins[key]
	if p == nil {
		return nil
	}
	k.Forget(key)
	return errors.Join(k.actual.Apply(p.removal())...)
}

// Forget drops what is known of a service. The kernel is not changed.
func (k *Kernel) Forget(key ipvs.ServiceKey) { delete(k.pins, key) }

const (
	scheduler = "fo"

	// The weight of a pinned server is baseWeight plus its own, so that a restarted daemon can read that back.
	baseWeight     = 2_100_000_000
	unlistedWeight = baseWeight - 1 // a master's table would not have the server
	maxOwnWeight   = 10_000_000
)

// The shortest netmasks that the kernel accepts for both families.
var oneBitMask = map[ipvs.Family]netip.Addr{
	ipvs.INET:  netip.MustParseAddr("128.0.0.0"),
	ipvs.INET6: netip.MustParseAddr("8000::"),
}

// A pin holds the parts of a service that pinning replaces, as a master would have them.
type pin struct {
	spec   ipvs.Service
	local  ipvs.Destination
	listed bool // the local server is in the table

	lastWeight int // of the local server, above 0
}

// recognise returns the pin that an earlier process left in an entry, or nil. The kernel does not keep the
// settings of the service, so declared stands in for them.
func recognise(e *ipvs.Entry, declared ipvs.Service) *pin {
	at := slices.IndexFunc(e.Destinations, func(d ipvs.DestinationEntry) bool {
		return d.Weight >= unlistedWeight && d.Weight <= baseWeight+maxOwnWeight
	})
	if e.Scheduler != scheduler || at < 0 {
		return nil
	}
	p := &pin{spec: declared, lastWeight: 1}
	if declared.Scheduler == "" {
		p.spec = e.Service
	}
	local := e.Destinations[at].Destination
	listed := local.Weight != unlistedWeight
	local.Weight = max(0, local.Weight-baseWeight)
	p.setLocal(local, listed)
	return p
}

// Unpinned returns an entry as a master would have it. The entry may be nil.
func Unpinned(e *ipvs.Entry, declared ipvs.Service) *ipvs.Entry {
	if e == nil {
		return nil
	}
	if p := recognise(e, declared); p != nil {
		return new(p.hide(*e))
	}
	return e
}

func (p *pin) setLocal(d ipvs.Destination, listed bool) {
	p.local, p.listed = d, listed
	if d.Weight > 0 {
		p.lastWeight = d.Weight
	}
}

// service returns the settings that the kernel has.
func (p *pin) service() ipvs.Service {
	s := ipvs.Service{ServiceKey: p.spec.ServiceKey, Scheduler: scheduler, OnePacket: p.spec.OnePacket}
	if s.Addr.Port() == 0 { // it must be persistent, but its templates do not match under another netmask
		s.Persistence, s.Netmask = p.spec.Persistence, oneBitMask[s.Family]
	}
	return s
}

// destination returns the local server as the kernel has it. It has no thresholds, at which fo would pass it over.
func (p *pin) destination() ipvs.Destination {
	d := p.local
	d.Weight, d.UpperThreshold, d.LowerThreshold = unlistedWeight, 0, 0
	if p.listed {
		d.Weight = baseWeight + min(p.local.Weight, maxOwnWeight)
	}
	return d
}

// isIntact reports whether the kernel still holds the pin.
func (p *pin) isIntact(e *ipvs.Entry) bool {
	d := plan.DestinationAt(e, p.local.Addr)
	return e.Service == p.service() && d != nil && d.Destination == p.destination()
}

// hide returns an entry that has the pin as it would be without.
func (p *pin) hide(e ipvs.Entry) ipvs.Entry {
	e.Service, e.Destinations = p.spec, slices.Clone(e.Destinations)
	if p.listed {
		plan.DestinationAt(&e, p.local.Addr).Destination = p.local
	} else {
		e.Destinations = slices.DeleteFunc(e.Destinations, func(d ipvs.DestinationEntry) bool { return d.Addr == p.local.Addr })
	}
	return e
}

// translate records a change of the service, and returns the one that the kernel gets instead.
func (p *pin) translate(c ipvs.Change) ipvs.Change {
	switch {
	case c.Op == ipvs.SetService:
		p.spec = c.Service
		c.Service = p.service()
	case c.Destination.Addr != p.local.Addr:
	case c.Op == ipvs.DelDestination:
		p.listed = false
		c = p.change(ipvs.SetDestination, p.destination())
	default:
		p.setLocal(c.Destination, true)
		c = p.change(ipvs.SetDestination, p.destination())
	}
	return c
}

// removal returns the changes that take the pin out of the kernel.
func (p *pin) removal() []ipvs.Change {
	restore := ipvs.Change{Op: ipvs.SetService, Service: p.spec}
	if !p.listed {
		return []ipvs.Change{p.change(ipvs.DelDestination, p.local), restore}
	}
	weighted := p.local
	weighted.Weight = p.lastWeight // mh divides the clients by the last weight above 0
	return []ipvs.Change{p.change(ipvs.SetDestination, weighted), p.change(ipvs.SetDestination, p.local), restore}
}

func (p *pin) change(op ipvs.Op, d ipvs.Destination) ipvs.Change {
	return ipvs.Change{Op: op, Service: p.spec, Destination: d}
}
