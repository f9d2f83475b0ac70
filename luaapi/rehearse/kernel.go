package rehearse

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"luavs/ipvs"
)

// A kernel is the simulated one, which a story can watch and break.
type kernel struct {
	*ipvs.Memory
	timeline   *timeline
	rejects    atomic.Bool
	stats      sync.Map // ipvs.Stats by netip.AddrPort; port 0 stands for the whole machine
	neverEmpty sync.Map // by ipvs.ServiceKey: the name of a service that must keep a server in rotation
	entered    sync.Map // by place: when the server first had a weight above 0
	left       sync.Map // by place: when the server last lost that weight
	inRotation sync.Map // has the places with such a weight now
}

// An entry is the first time that a server was in rotation.
type entry struct {
	addr netip.AddrPort
	at   time.Time
}

// entriesInto returns those of a service, sorted by address.
func (k *kernel) entriesInto(key ipvs.ServiceKey) (all []entry) {
	for where, at := range k.entered.Range {
		if p := where.(place); p.service == key {
			all = append(all, entry{p.addr, at.(time.Time)})
		}
	}
	slices.SortFunc(all, func(a, b entry) int { return a.addr.Compare(b.addr) })
	return all
}

// Apply looks at the table after each single change.
func (k *kernel) Apply(changes []ipvs.Change) []error {
	return ipvs.ApplyEach(changes, func(c ipvs.Change) error {
		if k.rejects.Load() {
			return fmt.Errorf("%v: rejection simulated by the test", c)
		}
		name, watched := k.neverEmpty.Load(c.Service.ServiceKey)
		served := watched && k.serves(c.Service.ServiceKey)
		err := errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
		if err == nil {
			k.noteRotation(c)
		}
		if served && !k.serves(c.Service.ServiceKey) {
			k.timeline.fault(fmt.Sprintf("t:never_empty: %s had no server in rotation after %v: %v", name, k.timeline.played(), c))
		}
		return err
	})
}

// noteRotation records whether a change has put a server in rotation, or has taken it out.
func (k *kernel) noteRotation(c ipvs.Change) {
	server := place{c.Service.ServiceKey, c.Destination.Addr}
	givesClients := c.Op != ipvs.DelDestination && c.Destination.Weight > 0
	if givesClients {
		k.entered.LoadOrStore(server, time.Now())
		k.inRotation.Store(server, true)
		return
	}
	_, wasInRotation := k.inRotation.LoadAndDelete(server)
	if wasInRotation {
		k.left.Store(server, time.Now())
	}
}

func (k *kernel) destinations(key ipvs.ServiceKey) []ipvs.DestinationEntry {
	if table := k.table(key); len(table) > 0 {
		return table[0].Destinations
	}
	return nil
}

func (k *kernel) serves(key ipvs.ServiceKey) bool {
	return slices.ContainsFunc(k.destinations(key), func(d ipvs.DestinationEntry) bool { return d.Weight > 0 })
}

// table is [kernel.Table] without the error, because memory does not fail.
func (k *kernel) table(keys ...ipvs.ServiceKey) ipvs.Table {
	table, _ := k.Table(keys...)
	return table
}
