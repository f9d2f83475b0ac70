package control

import (
	"sync"
	"time"

	"luavs/engine/ha/vrrp"
)

// maxHealthAge limits the delay of what changes the health without waking a loop, such as a finding of the diagnosis.
const maxHealthAge = time.Second

// recentHealth spares idle loops the polls of [Engine.Health]. It has one result, because the poll for another policy wakes
// a loop too. Any goroutine may use it.
type recentHealth struct {
	mu        sync.Mutex
	policy    string
	situation healthSituation
	result    vrrp.Health
	expires   time.Time
}

// A healthSituation differs from an earlier one if the health may have changed.
type healthSituation struct {
	activity uint64
	isCutOff bool
}

func (r *recentHealth) remember(policy string, situation healthSituation, result vrrp.Health) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.policy, r.situation, r.result = policy, situation, result
	r.expires = time.Now().Add(maxHealthAge)
}

func (r *recentHealth) recall(policy string, situation healthSituation) (_ vrrp.Health, isCurrent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.result, r.policy == policy && r.situation == situation && time.Now().Before(r.expires)
}
