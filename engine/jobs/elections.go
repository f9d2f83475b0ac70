package jobs

import (
	"sync"
	"time"

	"luavs/engine/ha/vrrp"
)

// maxElectionWait limits how long jobs wait for a vrrp that finds no master.
const maxElectionWait = 30 * time.Second

// Elections are the VRRP elections of the director, on which a job depends if it acts only on the master. All loops
// share them.
type Elections struct {
	// VIPs is set before any loop starts. If it is nil, there are no elections.
	VIPs func() []vrrp.Status

	mu sync.Mutex
	// waitUntil has an entry for each vrrp that was ever declared. It is zero once the first election is over.
	waitUntil map[string]time.Time
}

// Expect announces declarations before their policies become active, because VRRP learns of them only afterwards.
func (e *Elections) Expect(declared []vrrp.Spec) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.waitUntil == nil {
		e.waitUntil = map[string]time.Time{}
	}
	for _, spec := range declared {
		_, isKnown := e.waitUntil[spec.Name]
		isAnnounce := spec.ID == 0
		if e.VIPs != nil && !isKnown && !isAnnounce {
			e.waitUntil[spec.Name] = time.Now().Add(maxElectionWait)
		}
	}
}

// areOpen reports whether jobs must still wait for the first election of some vrrp.
func (e *Elections) areOpen() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, limit := range e.waitUntil {
		if !time.Now().Before(limit) {
			continue
		}
		vip, _ := vrrp.Find(e.VIPs(), name)
		isDecided := vip.State == vrrp.Master || vip.Master.IsValid()
		if !isDecided {
			return true
		}
		e.waitUntil[name] = time.Time{}
	}
	return false
}

// won returns of how many vrrp declarations this director is the master.
func (e *Elections) won() (count int) {
	if e.VIPs == nil {
		return 0
	}
	for _, vip := range e.VIPs() {
		if vip.ID != 0 && vip.State == vrrp.Master {
			count++
		}
	}
	return count
}
