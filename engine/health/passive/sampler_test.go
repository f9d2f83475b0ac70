package passive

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
	keys []ipvs.ServiceKey

	// worked is the CPU time of all readings so far.
	worked time.Duration

	// preempted returns how long a reading waits for the CPU, which is not counted as work.
	preempted func() time.Duration
}

func (k *costlyKernel) work(cost time.Duration) {
	k.worked += cost
	time.Sleep(cost + k.preempted())
}

func (k *costlyKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	k.work(time.Duration(len(keys)) * keyedReadCost * serviceCost)
	return k.Memory.Table(keys...)
}

func (k *costlyKernel) Loads(visit func(ipvs.Load)) error {
	k.work(time.Duration(len(k.keys)) * serviceCost)
	table, err := k.Memory.Table()
	for _, e := range table {
		for _, d := range e.Destinations {
			visit(ipvs.Load{
				Service: e.ServiceKey, Addr: d.Addr, Weight: d.Weight,
				Active: int(d.Active), Inactive: int(d.Inactive),
			})
		}
	}
	return err
}

// addService adds a service with two servers to a kernel, and returns its key.
func addService(t *testing.T, kernel *ipvs.Memory, mark uint32) ipvs.ServiceKey {
	t.Helper()
	service := ipvs.Service{ServiceKey: ipvs.MarkKey(mark, ipvs.INET6), Scheduler: "rr"}
	errs := kernel.Apply([]ipvs.Change{
		{Op: ipvs.AddService, Service: service},
		{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(0), Weight: 1}},
		{Op: ipvs.AddDestination, Service: service, Destination: ipvs.Destination{Addr: serverAt(1), Weight: 1}},
	})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return service.ServiceKey
}

// newCostlyKernel returns a kernel with a number of services. The first ones are busy with short connections.
func newCostlyKernel(t *testing.T, services, busy int) *costlyKernel {
	k := &costlyKernel{Memory: ipvs.NewMemory(), preempted: func() time.Duration { return 0 }}
	for i := range services {
		key := addService(t, k.Memory, uint32(1+i))
		k.keys = append(k.keys, key)
	}
	for _, key := range k.keys[:busy] {
		if err := k.SetConnections(key, serverAt(0), 0, minInactive); err != nil {
			t.Fatal(err)
		}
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
		signals = append(signals, r.signals...)
		gap = max(gap, r.gap)
		time.Sleep(r.untilNext)
	}
	return signals, gap
}

func TestBusyServicesAreReadOftenWithinTheBudget(t *testing.T) {
	// A gap is the interval plus the duration of a reading. A reading of ten services by key costs 2ms, and one of the
	// whole table 10ms, so their budgets space them out to 120ms and 300ms.
	const often = minReadInterval * 3 / 2
	for name, c := range map[string]struct {
		services, observed, busy int
		maxGap                   time.Duration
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
				s.setServices(slices.Values(k.keys[:c.observed]))
				sampleFor(t, s, 2*time.Second)
				k.worked = 0

				_, gap := sampleFor(t, s, span)

				if gap > c.maxGap {
					t.Errorf("a busy service was not read for %v, want at most %v", gap, c.maxGap)
				}
				// The span may both begin and end with a reading, so the budget gets a margin.
				const limit = 1.1 * totalBudget
				if used := cpuShare(k.worked) / cpuShare(span); used > limit {
					t.Errorf("the readings took %.1f%% of a core, want at most %.1f%%", 100*used, 100*limit)
				}
			})
		})
	}
}

func TestByDefaultAnIdleDirectorHardlyReadsTheTableUntilItHasTraffic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCostlyKernel(t, 1000, 0)
		s := &sampler{kernel: k}
		s.setServices(slices.Values(k.keys))
		sampleFor(t, s, time.Minute)

		k.worked = 0
		sampleFor(t, s, 2*time.Minute)
		if used := cpuShare(k.worked) / cpuShare(2*time.Minute); used > 1.1*dormantBudget {
			t.Errorf("the readings took %.2f%% of a core, want at most %.2f%%", 100*used, 100*dormantBudget)
		}

		k.mustSetActive(t, k.keys[0], 1)
		if _, gap := sampleFor(t, s, time.Second); gap == 0 || gap > 2*minReadInterval {
			t.Errorf("with traffic: got a gap of %v, want about %v", gap, minReadInterval)
		}
	})
}

// mustSetActive sets the active connections of the second server of a service.
func (k *costlyKernel) mustSetActive(t *testing.T, key ipvs.ServiceKey, active uint32) {
	t.Helper()
	err := k.SetConnections(key, serverAt(1), active, 0)
	if err != nil {
		t.Fatal(err)
	}
}

// newWarmSampler returns a sampler that has observed all services of a kernel long enough to know which are busy.
func newWarmSampler(t *testing.T, k *costlyKernel) *sampler {
	t.Helper()
	s := &sampler{kernel: k, isRequested: true}
	s.setServices(slices.Values(k.keys))
	sampleFor(t, s, 2*time.Second)
	return s
}

func TestJumpsAreFoundInBusyAndIdleServices(t *testing.T) {
	for name, c := range map[string]struct {
		service int
		within  time.Duration
	}{
		"the busy service": {service: 0, within: minReadInterval},
		"an idle service":  {service: 500, within: time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newCostlyKernel(t, 1000, 1)
				s := newWarmSampler(t, k)
				key := k.keys[c.service]

				k.mustSetActive(t, key, 10)
				got, _ := sampleFor(t, s, c.within)

				if want := []Signal{{key, serverAt(1), Doubt}}; !slices.Equal(got, want) {
					t.Errorf("got %v, want %v", got, want)
				}
			})
		})
	}
}

func TestAServiceThatIsNoLongerObservedIsNotBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCostlyKernel(t, 2, 2)
		s := newWarmSampler(t, k)
		remaining := k.keys[1:]

		s.setServices(slices.Values(remaining))

		if !slices.Equal(s.busy, remaining) {
			t.Errorf("got busy services %v, want %v", s.busy, remaining)
		}
	})
}

func TestAServiceIsBusyOnlyForAWhileAfterItsLastConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newCostlyKernel(t, 1, 0)
		s := newWarmSampler(t, k)
		k.mustSetActive(t, k.keys[0], 10)
		sampleFor(t, s, time.Second)
		if !slices.Equal(s.busy, k.keys) {
			t.Fatalf("got busy services %v while there are connections, want %v", s.busy, k.keys)
		}

		k.mustSetActive(t, k.keys[0], 0)
		sampleFor(t, s, busyTime+time.Second)

		if len(s.busy) > 0 {
			t.Errorf("got busy services %v long after their last connection, want none", s.busy)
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
		s.setServices(slices.Values(k.keys))

		_, gap := sampleFor(t, s, 5*time.Second)

		if limit := minReadInterval + wait + serviceCost; gap > limit {
			t.Errorf("the service was not read for %v, want at most %v", gap, limit)
		}
	})
}
