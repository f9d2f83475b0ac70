package observe

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/ipvs"
)

// serviceCost is how long a costlyKernel takes for each service in a reading of its whole table.
const serviceCost = 10 * time.Microsecond

// A costlyKernel takes virtual time to count connections.
type costlyKernel struct {
	*ipvs.Memory
	keys      []ipvs.ServiceKey
	worked    time.Duration
	preempted func() time.Duration // how long a reading waits for the CPU
}

func (k *costlyKernel) work(cost time.Duration) {
	k.worked += cost
	time.Sleep(cost + k.preempted())
}

func (k *costlyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.work(time.Duration(len(keys)) * byNameCost * serviceCost)
	return k.Memory.Table(keys...)
}

func (k *costlyKernel) Loads(visit func(ipvs.Load)) error {
	k.work(time.Duration(len(k.keys)) * serviceCost)
	table, err := k.Memory.Table()
	for _, e := range table {
		for _, d := range e.Destinations {
			visit(ipvs.Load{Service: e.ServiceKey, Addr: d.Addr, Weight: d.Weight, Active: int(d.Active), Inactive: int(d.Inactive)})
		}
	}
	return err
}

// newCostlyKernel returns a table of services with two servers each. The first ones have had short connections.
func newCostlyKernel(t *testing.T, services, busy int) *costlyKernel {
	k := &costlyKernel{Memory: ipvs.NewMemory(), preempted: func() time.Duration { return 0 }}
	for i := range services {
		service := ipvs.Service{ServiceKey: ipvs.MarkKey(uint32(1+i), ipvs.INET6), Scheduler: "rr"}
		errs := k.Apply([]ipvs.Change{
			{Op: ipvs.AddService, Service: service},
			{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(0), Weight: 1}},
			{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(1), Weight: 1}},
		})
		if i < busy {
			errs = append(errs, k.SetConnections(service.ServiceKey, serverAt(0), 0, minInactive))
		}
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		k.keys = append(k.keys, service.ServiceKey)
	}
	return k
}

// sampleFor takes readings for a while, and returns their signals and the longest gap.
func sampleFor(t *testing.T, s *sampler, span time.Duration) (signals []Signal, gap time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); {
		r := s.read()
		if r.err != nil {
			t.Fatal(r.err)
		}
		signals, gap = append(signals, r.signals...), max(gap, r.gap)
		time.Sleep(r.pause)
	}
	return signals, gap
}

func TestBusyServicesAreReadOftenWithinTheBudget(t *testing.T) {
	const often = readEvery * 3 / 2
	for name, c := range map[string]struct {
		services, observed, busy int
		wantGap                  time.Duration // at most
	}{
		"one alone":                   {1, 1, 1, often},
		"one among idle ones":         {1000, 1000, 1, often},
		"one among unobserved ones":   {1000, 1, 1, often},
		"some among idle ones":        {1000, 1000, 10, 150 * time.Millisecond},
		"all are busy":                {1000, 1000, 1000, 310 * time.Millisecond},
		"none is busy, so none waits": {1000, 1000, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const span = 5 * time.Second
				k := newCostlyKernel(t, c.services, c.busy)
				s := &sampler{kernel: k}
				s.follow(slices.Values(k.keys[:c.observed]))
				sampleFor(t, s, 2*time.Second)
				k.worked = 0
				if _, gap := sampleFor(t, s, span); gap > c.wantGap {
					t.Errorf("a busy service was not read for %v, want at most %v", gap, c.wantGap)
				}
				if used := budget(k.worked) / budget(span); used > 1.1*fullBudget { // the span may begin and end with a reading
					t.Errorf("the readings took %.1f%% of a core", 100*used)
				}
			})
		})
	}
}

func TestJumpsAreFoundInBusyAndIdleServices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCostlyKernel(t, 1000, 1)
		s := &sampler{kernel: k}
		s.follow(slices.Values(k.keys))
		sampleFor(t, s, 2*time.Second)
		expectJump := func(key ipvs.ServiceKey, server int, within time.Duration) {
			t.Helper()
			if err := k.SetConnections(key, serverAt(server), 10, 0); err != nil {
				t.Fatal(err)
			}
			want := []Signal{{key, serverAt(server), Doubt}}
			if got, _ := sampleFor(t, s, within); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
		}
		busy, idle := k.keys[0], k.keys[500]
		expectJump(busy, 1, readEvery)
		expectJump(idle, 1, time.Second)

		s.follow(slices.Values(k.keys[1:]))
		if want := []ipvs.ServiceKey{idle}; !slices.Equal(s.busy, want) {
			t.Errorf("busy are %v, want %v", s.busy, want)
		}
		if err := k.SetConnections(idle, serverAt(1), 0, 0); err != nil {
			t.Fatal(err)
		}
		sampleFor(t, s, busyFor+time.Second)
		if len(s.busy) > 0 {
			t.Errorf("%v stays busy without connections", s.busy)
		}
	})
}

func TestWaitingForTheCPUSpacesOutNoReadings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wait = 30 * time.Millisecond
		k := newCostlyKernel(t, 1, 1)
		readings := 0
		k.preempted = func() time.Duration {
			readings++
			if readings%4 == 0 {
				return 0
			}
			return wait
		}
		s := &sampler{kernel: k}
		s.follow(slices.Values(k.keys))
		if _, gap := sampleFor(t, s, 5*time.Second); gap > readEvery+wait+serviceCost {
			t.Errorf("the service was not read for %v", gap)
		}
	})
}
