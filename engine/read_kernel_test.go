package engine

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// tracedKernel records how many services are read at once, and how many changes are made at once.
type tracedKernel struct {
	*ipvs.Memory
	mu     sync.Mutex // the loop and the check paths read at the same time
	trace  []string
	onRead func() // called at the next reading; nil: nothing
}

func (k *tracedKernel) note(what string, n int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.trace = append(k.trace, fmt.Sprint(what, " ", n))
}

func (k *tracedKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.note("read", len(keys))
	if first := k.whenRead(nil); first != nil {
		first()
	}
	return k.Memory.Table(keys...)
}

func (k *tracedKernel) Apply(changes []ipvs.Change) []error {
	k.note("change", len(changes))
	return k.Memory.Apply(changes)
}

// farms returns a config of some services, each with two servers that are always up.
func farms(ns ...int) model.Config {
	c := farm(passes)
	web := c.Services[0]
	web.Servers = []model.Server{
		{Name: "a", Destination: tabletest.Dest("1=1")},
		{Name: "b", Destination: tabletest.Dest("2=3")},
	}
	c.Services = nil
	for _, n := range ns {
		web.Spec.ServiceKey = tabletest.VIP(n)
		c.Services = append(c.Services, web)
	}
	return c
}

// TestAReloadActsBeforeTheResync shows that a change does not wait until thousands of other services are
// read.
func TestAReloadActsBeforeTheResync(t *testing.T) {
	lost := ipvs.Change{
		Op:          ipvs.DelDestination,
		Service:     ipvs.Service{ServiceKey: tabletest.VIP(2)},
		Destination: tabletest.Dest("1=1"),
	}
	reweighed := farms(1, 2, 3)
	reweighed.Services[0].Servers = slices.Clone(reweighed.Services[0].Servers)
	reweighed.Services[0].Servers[0].Destination.Weight = 7
	for _, c := range []struct {
		name   string
		next   model.Config
		others []ipvs.Change // by another program, before
		want   []string
	}{
		{"nothing is new", farms(1, 2, 3), nil, []string{"read 3"}},
		{"a weight", reweighed, nil, []string{"change 1", "read 3"}},
		{"a new service is read alone", farms(1, 2, 3, 4), nil, []string{"read 1", "change 3", "read 4"}},
		{"another service has drifted", reweighed, []ipvs.Change{lost}, []string{"change 1", "read 3", "change 1"}},
		{
			"the change is rejected, because the service was deleted", farms(1, 3),
			[]ipvs.Change{lost, {Op: ipvs.DelService, Service: ipvs.Service{ServiceKey: tabletest.VIP(2)}}},
			[]string{"change 1", "read 1", "read 2"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := &tracedKernel{Memory: ipvs.NewMemory()}
			withEngine(t, k, func(t *testing.T, e *Engine) {
				if err := e.Load(t.Context(), farms(1, 2, 3)); err != nil {
					t.Fatal(err)
				}
				time.Sleep(plan.ResyncEvery + time.Second)
				synctest.Wait()
				k.Memory.Apply(c.others)
				k.trace = nil
				if err := e.Load(t.Context(), c.next); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				time.Sleep(time.Second)
				synctest.Wait()
				if diff := cmp.Diff(c.want, k.trace); diff != "" {
					t.Errorf("requests to the kernel (-want +got):\n%s", diff)
				}
			})
		})
	}
}

// TestManyServicesAreReadSomeAtATime shows that a reload does not wait until many services are read.
func TestManyServicesAreReadSomeAtATime(t *testing.T) {
	var all []int
	for n := range 200 {
		all = append(all, 1+n)
	}
	lost := ipvs.Change{
		Op:          ipvs.DelDestination,
		Service:     ipvs.Service{ServiceKey: tabletest.VIP(77)},
		Destination: tabletest.Dest("1=1"),
	}
	k := &tracedKernel{Memory: ipvs.NewMemory()}
	withEngine(t, k, func(t *testing.T, e *Engine) {
		if err := e.Load(t.Context(), farms(all...)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(plan.ResyncEvery / 2)
		synctest.Wait()
		k.Memory.Apply([]ipvs.Change{lost})
		k.clearTrace()
		k.whenRead(func() {
			go func() {
				if err := e.Load(t.Context(), farms(all[:150]...)); err != nil {
					t.Error(err)
				}
			}()
		})
		time.Sleep(plan.ResyncEvery)
		synctest.Wait()
		if got := held(k, 77); got != 2 || !k.reloadedBetween() {
			t.Errorf("the service that has drifted has %d servers; requests to the kernel: %v", got, k.trace)
		}
		for _, what := range k.trace {
			if n := 0; strings.HasPrefix(what, "read") {
				fmt.Sscanf(what, "read %d", &n)
				if n > readBatchSize {
					t.Errorf("%s at once", what)
				}
			}
		}
	})
}

// whenRead has f called at the next reading, and returns the function that it replaces.
func (k *tracedKernel) whenRead(f func()) (before func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	before, k.onRead = k.onRead, f
	return before
}

func (k *tracedKernel) clearTrace() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.trace = nil
}

// reloadedBetween reports whether the reload removed services between two readings.
func (k *tracedKernel) reloadedBetween() bool {
	first := slices.IndexFunc(k.trace, func(what string) bool {
		n := 0
		fmt.Sscanf(what, "change %d", &n)
		return n >= 50
	})
	return first > 0 && slices.ContainsFunc(k.trace[first:], func(what string) bool {
		return strings.HasPrefix(what, "read")
	})
}

// held returns how many servers of a service the kernel has.
func held(k *tracedKernel, n int) int {
	table, _ := k.Memory.Table(tabletest.VIP(n))
	if len(table) != 1 {
		return -1
	}
	return len(table[0].Destinations)
}
