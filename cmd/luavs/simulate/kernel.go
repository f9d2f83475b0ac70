package simulate

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"luavs/ipvs"
)

// A kernel is the simulated one, which a story can watch and break.
type kernel struct {
	*ipvs.Memory
	timeline *timeline
	rejects  atomic.Bool
	rotation rotationHistory

	// mu guards the rest.
	mu sync.Mutex

	// stats has what the test has set for each server. Port 0 stands for the whole machine.
	stats map[netip.AddrPort]ipvs.Stats

	// neverEmpty has the names of the services that must keep a server in rotation.
	neverEmpty map[ipvs.ServiceKey]string
}

func newKernel(events *timeline) *kernel {
	return &kernel{
		Memory: ipvs.NewMemory(), timeline: events,
		stats: map[netip.AddrPort]ipvs.Stats{}, neverEmpty: map[ipvs.ServiceKey]string{},
	}
}

// forbidEmpty makes it a fault of the test if a change takes the last server of a service out of rotation.
func (k *kernel) forbidEmpty(key ipvs.ServiceKey, name string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.neverEmpty[key] = name
}

// mustNotBeEmpty returns the name that forbidEmpty has got for a service, if any.
func (k *kernel) mustNotBeEmpty(key ipvs.ServiceKey) (name string, isWatched bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	name, isWatched = k.neverEmpty[key]
	return name, isWatched
}

// Apply looks at the table after each single change.
func (k *kernel) Apply(changes []ipvs.Change) []error {
	return ipvs.ApplyEach(changes, func(c ipvs.Change) error {
		if k.rejects.Load() {
			return fmt.Errorf("%v: rejection simulated by the test", c)
		}
		name, watched := k.mustNotBeEmpty(c.Service.ServiceKey)
		served := watched && k.serves(c.Service.ServiceKey)
		err := errors.Join(k.Memory.Apply([]ipvs.Change{c})...)
		if err == nil {
			k.rotation.note(c)
		}
		if served && !k.serves(c.Service.ServiceKey) {
			k.timeline.fault(fmt.Sprintf("t:never_empty: %s had no server in rotation after %v: %v", name, k.timeline.played(), c))
		}
		return err
	})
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
