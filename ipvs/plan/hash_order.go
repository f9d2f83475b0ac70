package plan

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// This file keeps the destinations of a hashing scheduler in address order, so that directors with the same servers
// send a client to the same one.
//
// The kernel fills a hash table in the order in which the destinations were added, and the only way to move one is to
// delete it and add it again. The kernel then revives the deleted destination with its connections and counters.
// Packets that arrive in between are dropped, but with expire_nodest_conn they end their connection, and a client that
// connects in between loses its persistence template. A destination for which either could happen is never moved.

// A HashOrderKernel has destinations whose order matters: [ipvs.Client]. The built-in proxy's hash has no order.
type HashOrderKernel interface {
	Kernel
	InsertionOrder(key ipvs.ServiceKey) ([]ipvs.DestinationEntry, error)
	Sysctl(name string) (string, error)
}

var _ HashOrderKernel = (*ipvs.Client)(nil)

// NeedsHashOrder reports whether the order of a service's destinations decides where a client goes.
func NeedsHashOrder(s ipvs.Service) bool {
	return s.Scheduler == "sh" || s.Scheduler == "mh" || s.Scheduler == "dh"
}

// An HashOrder is what is known of the order of one service. The zero value is for a service that was found
// in the kernel.
type HashOrder struct {
	// Managed is true if the destinations may be sorted. Sorting sends clients to other servers, so an order
	// that was found stays until a change does that anyway.
	Managed bool

	weightless map[netip.AddrPort]bool // added with weight 0, and never given another
	obstacle   string                  // why the destinations are not sorted; empty if they are
}

// Hint says that other directors may hash differently, why, and what ends it; empty if they do not.
func (o *HashOrder) Hint() string {
	if o.obstacle == "" {
		return ""
	}
	return "other directors may send a client to a different server, because the hash order is not restored yet: " + o.obstacle
}

// Record notes the steps that the kernel has accepted for the service.
func (o *HashOrder) Record(steps []Step) {
	for _, step := range steps {
		switch step.Op {
		case ipvs.AddDestination:
			o.recordAddition(step.Destination)
		case ipvs.SetDestination:
			if step.Destination.Weight > 0 {
				o.RecordWeight(step.Destination.Addr)
			}
		case ipvs.DelDestination:
			delete(o.weightless, step.Destination.Addr)
		}
		o.Managed = o.Managed || movesClients(step)
	}
}

// RecordWeight notes that a destination has had a weight above 0.
func (o *HashOrder) RecordWeight(a netip.AddrPort) { delete(o.weightless, a) }

func (o *HashOrder) recordAddition(d ipvs.Destination) {
	if d.Weight > 0 {
		delete(o.weightless, d.Addr)
		return
	}
	if o.weightless == nil {
		o.weightless = map[netip.AddrPort]bool{}
	}
	o.weightless[d.Addr] = true
}

// movesClients reports whether a step gives a service another hash table, whatever the weights are.
func movesClients(step Step) bool {
	if step.Op == ipvs.SetService {
		return NeedsHashOrder(step.Service) && step.Service.Scheduler != step.Was.Service.Scheduler
	}
	return NeedsHashOrder(step.Service) && step.Op != ipvs.SetDestination
}

// Sort puts the destinations of an entry in order if that harms no client, and returns how many it moved.
// It moves all that are misplaced or none, and ignores those that are draining. After an error a
// destination may be missing from the kernel.
func (o *HashOrder) Sort(k HashOrderKernel, e *ipvs.Entry, isDraining func(netip.AddrPort) bool) (moved int, err error) {
	if e == nil || !NeedsHashOrder(e.Service) {
		o.obstacle = ""
		return 0, nil
	}
	inserted, err := k.InsertionOrder(e.ServiceKey)
	if err != nil {
		o.obstacle = err.Error()
		return 0, err
	}
	if !sameDestinations(e, inserted) {
		return 0, nil // drift, which is repaired first
	}
	inserted = slices.DeleteFunc(inserted, func(d ipvs.DestinationEntry) bool { return isDraining(d.Addr) })
	misplaced := o.misplaced(e.Service, inserted)
	if len(misplaced) == 0 {
		o.Managed, o.obstacle = true, ""
		return 0, nil
	}
	o.obstacle = o.obstacleTo(k, misplaced)
	if o.obstacle != "" {
		return 0, nil
	}
	for i, d := range misplaced {
		if err := move(k, e.Service, d.Destination); err != nil {
			o.obstacle = err.Error()
			return i, err
		}
		o.recordAddition(d.Destination)
	}
	return len(misplaced), nil
}

// sameDestinations reports whether a list has exactly the destinations of an entry.
func sameDestinations(e *ipvs.Entry, list []ipvs.DestinationEntry) bool {
	differs := func(d ipvs.DestinationEntry) bool {
		known := DestinationAt(e, d.Addr)
		return known == nil || known.Destination != d.Destination
	}
	return len(list) == len(e.Destinations) && !slices.ContainsFunc(list, differs)
}

// misplaced returns the fewest destinations that must be added again, in address order.
func (o *HashOrder) misplaced(s ipvs.Service, inserted []ipvs.DestinationEntry) []ipvs.DestinationEntry {
	rest := slices.SortedFunc(slices.Values(inserted), func(a, b ipvs.DestinationEntry) int { return a.Addr.Compare(b.Addr) })
	for _, d := range inserted {
		if len(rest) > 0 && d.Addr == rest[0].Addr && !o.mayHaveOldWeight(s, d.Destination) {
			rest = rest[1:]
		}
	}
	return rest
}

// mayHaveOldWeight reports whether a destination may still hold slots for a weight that it once had. mh
// remembers the last weight above 0, which a director that started later has never seen.
func (o *HashOrder) mayHaveOldWeight(s ipvs.Service, d ipvs.Destination) bool {
	return s.Scheduler == "mh" && d.Weight == 0 && !o.weightless[d.Addr]
}

// obstacleTo says why some destinations cannot be moved now; empty if they can.
func (o *HashOrder) obstacleTo(k HashOrderKernel, all []ipvs.DestinationEntry) string {
	hasTemplates := func(d ipvs.DestinationEntry) bool { return d.Persistent > 0 }
	hasConnections := func(d ipvs.DestinationEntry) bool { return d.Active > 0 || d.Inactive > 0 }
	switch {
	case !o.Managed:
		return "LuaVS found this order at startup, and keeps it until a server enters or leaves the table"
	case slices.ContainsFunc(all, hasTemplates):
		return "persistent clients could lose their server, so LuaVS waits until their persistence has expired"
	case slices.ContainsFunc(all, hasConnections) && !keepsConnections(k):
		return "connections would be cut, so LuaVS waits until they have ended or net.ipv4.vs.expire_nodest_conn is 0"
	}
	return ""
}

// keepsConnections reports whether connections are certain to outlast the deletion of their destination.
func keepsConnections(k HashOrderKernel) bool {
	value, err := k.Sysctl("expire_nodest_conn")
	return err == nil && value == "0"
}

// move makes a destination the newest one. Both changes are in one system call, so that a process that is
// killed cannot leave it deleted.
func move(k HashOrderKernel, s ipvs.Service, d ipvs.Destination) error {
	errs := k.Apply([]ipvs.Change{
		{Op: ipvs.DelDestination, Service: s, Destination: d},
		{Op: ipvs.AddDestination, Service: s, Destination: d},
	})
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("move %v: %w", d.Addr, err)
	}
	return nil
}
