package rehearse

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"luavs/ipvs"
)

// A kernel is the simulated one, which a story can watch and break.
type kernel struct {
	*ipvs.Memory
	timeline   *timeline
	rejects    atomic.Bool
	stats      sync.Map // ipvs.Stats by netip.AddrPort; port 0 stands for the whole machine
	neverEmpty sync.Map // by ipvs.ServiceKey: the name of a service that must keep a server in rotation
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
		if served && !k.serves(c.Service.ServiceKey) {
			k.timeline.fault(fmt.Sprintf("t:never_empty: %s had no server in rotation after %v: %v", name, k.timeline.played(), c))
		}
		return err
	})
}

func (k *kernel) destinations(key ipvs.ServiceKey) []ipvs.DestinationEntry {
	if table, _ := k.Table(key); len(table) > 0 { // memory does not fail
		return table[0].Destinations
	}
	return nil
}

func (k *kernel) serves(key ipvs.ServiceKey) bool {
	return slices.ContainsFunc(k.destinations(key), func(d ipvs.DestinationEntry) bool { return d.Weight > 0 })
}
