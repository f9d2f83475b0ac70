package readiness

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A FirstLoad lasts from the start until all policies have declared their services. A file that is rejected later takes
// nothing away, and so must not move a VIP. Any goroutine may use a FirstLoad.
type FirstLoad struct {
	mu         sync.Mutex
	began      time.Time
	isComplete bool

	// No loop changes the services of a missing policy, so one reading of the table is enough.
	readTable       sync.Once
	hasWorkingTable bool
}

// Begin records that policies are being loaded. Only the first call counts.
func (f *FirstLoad) Begin() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.began.IsZero() {
		f.began = time.Now()
	}
}

// Complete records that no policy has services left to declare.
func (f *FirstLoad) Complete() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isComplete = true
}

// Progress reports whether a policy has yet to declare its services, and for how long that has been so.
func (f *FirstLoad) Progress() (isUnfinished bool, age time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.began.IsZero() && !f.isComplete, time.Since(f.began)
}

// foundWorkingTable reports whether the kernel forwards the clients of any service. An unreadable table is no evidence.
func (f *FirstLoad) foundWorkingTable(kernel plan.Kernel) bool {
	f.readTable.Do(func() {
		table, _ := kernel.Table()
		f.hasWorkingTable = slices.ContainsFunc(table, func(e ipvs.Entry) bool { return rotation.ForwardsClients(&e) })
	})
	return f.hasWorkingTable
}

// AddFirstLoad finds out whether the director has nothing to serve only because a policy has not loaded. Nobody knows
// the services of that policy, so any working service that a restart has left in the kernel stands for them.
// Until the load has lasted as long as grace, the director only counts as starting.
func (t *Tally) AddFirstLoad(load *FirstLoad, kernel plan.Kernel, grace time.Duration) {
	isUnfinished, age := load.Progress()
	switch {
	case !isUnfinished:
	case age < grace:
		t.health.Starting = true
	default:
		t.health.Incomplete = true
		t.health.LacksPolicy = !load.foundWorkingTable(kernel)
	}
}
