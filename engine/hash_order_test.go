package engine

import (
	"net/netip"
	"slices"
	"testing"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/share"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// recordOrder notes which destination was added last.
func (k *faultyKernel) recordOrder(c ipvs.Change) {
	if c.Op != ipvs.AddDestination {
		return
	}
	if k.added == nil {
		k.added = map[ipvs.ServiceKey][]netip.AddrPort{}
	}
	key, addr := c.Service.ServiceKey, c.Destination.Addr
	others := slices.DeleteFunc(k.added[key], func(a netip.AddrPort) bool { return a == addr })
	k.added[key] = append(others, addr)
}

// InsertionOrder gives each connection of a persistent service a template, as the kernel would.
func (k *faultyKernel) InsertionOrder(key ipvs.ServiceKey) (all []ipvs.DestinationEntry, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	table, err := k.Memory.Table(key)
	e := plan.ByKey(table)[key]
	for _, addr := range k.added[key] {
		d := plan.DestinationAt(e, addr)
		if d == nil {
			continue
		}
		if e.Persistence > 0 {
			d.Persistent = d.Active + d.Inactive
		}
		all = append(all, *d)
	}
	return all, err
}

func (k *faultyKernel) wantOrder(key ipvs.ServiceKey, want ...string) error {
	all, err := k.InsertionOrder(key)
	if err != nil {
		return err
	}
	var got []string
	for _, d := range all {
		got = append(got, tabletest.ServerName(d.Addr))
	}
	return wantWords(got, want)
}

func (s *story) order(args []string) error { return s.kernel.wantOrder(s.keys[args[0]], args[1:]...) }

func TestAClusterSortsTheOrderThatItFinds(t *testing.T) {
	for _, scheduler := range []string{"sh", "mh", "dh"} {
		k := &faultyKernel{Memory: ipvs.NewMemory()}
		before := tabletest.Table("1 " + scheduler + ": 2=1")
		after := tabletest.Table("1 " + scheduler + ": 1=1 2=1")
		tabletest.MustApply(t, k, append(plan.Plan(nil, before), plan.Plan(before, after)...))
		l := idleLoop(t.Context())
		l.useKernel(k)
		l.group = &share.Group{}
		l.sortDestinations(&service{
			decl:        &model.Service{Spec: after[0].Service},
			kernelEntry: kernelEntry{actual: &after[0]},
			phase:       phaseSettled,
		})
		if err := k.wantOrder(tabletest.VIP(1), "1", "2"); err != nil {
			t.Errorf("%s: %v", scheduler, err)
		}
	}
}
