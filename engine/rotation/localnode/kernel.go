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
