package control

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/config"
	"luavs/engine/control/mirror"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A kernelCall is a call of Table or of Apply. Only one of its fields is set.
type kernelCall struct {
	// Read is the number of services that Table was asked for.
	Read int

	// Changed is the number of changes that Apply was given.
	Changed int
}

// tracedKernel records the calls that it gets.
type tracedKernel struct {
	*ipvs.Memory

	// mu guards the fields below it, because several goroutines of the engine read the table.
	mu    sync.Mutex
	calls []kernelCall

	// onNextRead is called once, by the next call of Table. It may be nil.
	onNextRead func()
}

func (k *tracedKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.mu.Lock()
	k.calls = append(k.calls, kernelCall{Read: len(keys)})
	hook := k.onNextRead
	k.onNextRead = nil
	k.mu.Unlock()

	if hook != nil {
		hook()
	}
	return k.Memory.Table(keys...)
}

func (k *tracedKernel) Apply(changes []ipvs.Change) []error {
	k.mu.Lock()
	k.calls = append(k.calls, kernelCall{Changed: len(changes)})
	k.mu.Unlock()

	return k.Memory.Apply(changes)
}

// takeCalls returns the recorded calls, and forgets them.
func (k *tracedKernel) takeCalls() []kernelCall {
	k.mu.Lock()
	defer k.mu.Unlock()
	calls := k.calls
	k.calls = nil
	return calls
}

func (k *tracedKernel) setOnNextRead(hook func()) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.onNextRead = hook
}

// deletionOfServer1 returns the change that deletes server 1 from the service with a number.
func deletionOfServer1(number int) ipvs.Change {
	return ipvs.Change{
		Op:          ipvs.DelDestination,
		Service:     ipvs.Service{ServiceKey: ipvstest.VIP(number)},
		Destination: ipvstest.Dest("1=1"),
	}
}

// Reading thousands of services takes a while, and the change that an operator has just made should not wait for that.
func TestAReloadAppliesItsChangesBeforeItRereadsTheTable(t *testing.T) {
	newWeight := farms(1, 2, 3)
	newWeight.Services[0].Servers[0].Destination.Weight = 7
	deletionOfService2 := ipvs.Change{Op: ipvs.DelService, Service: ipvs.Service{ServiceKey: ipvstest.VIP(2)}}

	tests := []struct {
		name string

		// drift is what another program changes just before the reload.
		drift []ipvs.Change

		// next replaces a config with the services 1, 2 and 3.
		next config.Config
		want []kernelCall
	}{
		{
			name: "nothing changes",
			next: farms(1, 2, 3),
			want: []kernelCall{{Read: 3}},
		},
		{
			name: "a weight changes",
			next: newWeight,
			want: []kernelCall{{Changed: 1}, {Read: 3}},
		},
		{
			name: "only a new service is read first",
			next: farms(1, 2, 3, 4),
			want: []kernelCall{{Read: 1}, {Changed: 3}, {Read: 4}},
		},
		{
			name:  "the drift of another service is repaired afterwards",
			drift: []ipvs.Change{deletionOfServer1(2)},
			next:  newWeight,
			want:  []kernelCall{{Changed: 1}, {Read: 3}, {Changed: 1}},
		},
		{
			name:  "a service is read again if its change is rejected",
			drift: []ipvs.Change{deletionOfServer1(2), deletionOfService2},
			next:  farms(1, 3),
			want:  []kernelCall{{Changed: 1}, {Read: 1}, {Read: 2}},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			kernel := &tracedKernel{Memory: ipvs.NewMemory()}
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				mustLoad(t, e, farms(1, 2, 3))
				advance(plan.ResyncEvery + time.Second)
				kernel.Memory.Apply(tt.drift)
				kernel.takeCalls()

				mustLoad(t, e, tt.next)
				advance(time.Second)

				if diff := cmp.Diff(tt.want, kernel.takeCalls()); diff != "" {
					t.Errorf("calls of the kernel (-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestAResyncReadsInBatchesAndLetsAReloadGoFirst(t *testing.T) {
	const services, removed, drifted = 200, 50, 77
	var numbers []int
	for n := 1; n <= services; n++ {
		numbers = append(numbers, n)
	}
	kernel := &tracedKernel{Memory: ipvs.NewMemory()}
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farms(numbers...))
		advance(plan.ResyncEvery / 2)
		kernel.Memory.Apply([]ipvs.Change{deletionOfServer1(drifted)})
		kernel.takeCalls()

		// A reload that removes some services arrives while the next resync reads its first batch.
		reloaded := make(chan error, 1)
		kernel.setOnNextRead(func() {
			go func() { reloaded <- e.Load(t.Context(), farms(numbers[:services-removed]...)) }()
		})
		advance(plan.ResyncEvery)
		must(t, <-reloaded)

		calls := kernel.takeCalls()
		reloadAt := slices.IndexFunc(calls, func(c kernelCall) bool { return c.Changed >= removed })
		if reloadAt <= 0 {
			t.Fatalf("got the calls %+v, want the reload's changes after the first batch", calls)
		}
		if !slices.ContainsFunc(calls[reloadAt:], func(c kernelCall) bool { return c.Read > 0 }) {
			t.Errorf("got the calls %+v, want more batches after the reload's changes", calls)
		}
		if slices.ContainsFunc(calls, func(c kernelCall) bool { return c.Read > mirror.BatchSize }) {
			t.Errorf("got the calls %+v, want none that reads more than %d services", calls, mirror.BatchSize)
		}
		if got := destinationsOf(t, kernel.Memory, ipvstest.VIP(drifted)); got != "1=1 2=3" {
			t.Errorf("the service that another program changed has the servers %q, want both", got)
		}
	})
}

// The first results of a large pool arrive one by one, and no decision follows until the last.
func TestAStartDoesNotReadTheServiceForEachFirstResult(t *testing.T) {
	const servers = 50
	config := sharingFarm(1, servers, farmCheck(fails))
	web := &config.Services[0]
	web.Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) { return nil, nil })
	kernel := &tracedKernel{Memory: ipvs.NewMemory()}
	kernel.Memory.Apply([]ipvs.Change{{Op: ipvs.AddService, Service: web.Spec}})
	for _, s := range web.Servers {
		s.Destination.Weight = 0
		kernel.Memory.Apply([]ipvs.Change{{Op: ipvs.AddDestination, Service: web.Spec, Destination: s.Destination}})
	}
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, config)
		advance(3 * time.Second)

		reads := slices.DeleteFunc(kernel.takeCalls(), func(c kernelCall) bool { return c.Read == 0 })
		if len(reads) > servers/10 {
			t.Errorf("got %d readings for %d servers, want only a few", len(reads), servers)
		}
	})
}

// destinationsOf returns the servers of a service in the kernel, with their weights, such as "1=1 2=3".
func destinationsOf(t *testing.T, k plan.Kernel, key ipvs.ServiceKey) string {
	t.Helper()
	table := mustTable(t, k, key)
	if len(table) == 0 {
		t.Fatalf("the kernel lacks the service %v", key)
	}
	return ipvstest.MembersText(plan.Destinations(&table[0]))
}
