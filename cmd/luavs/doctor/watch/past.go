package watch

import (
	"encoding/json"
	"sync/atomic"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

const precedentsKey = "precedents"

// past saves and publishes what the diagnosis has seen work, so that what a reboot loses is a problem too.
type past struct {
	keeper history.Keeper
	memory *doctor.Memory
	latest atomic.Pointer[[]status.Precedent] // the only field for other goroutines
}

func recallPast(keeper history.Keeper) *past {
	var saved []status.Precedent
	json.Unmarshal(keeper.Recall()[precedentsKey], &saved) // without them, what is already lost is a hint
	p := &past{keeper: keeper, memory: doctor.NewMemory(saved)}
	p.latest.Store(&saved)
	return p
}

func (p *past) learn(observations []doctor.Observation, now time.Time) {
	changed := p.memory.Learn(observations, now)
	if !changed {
		return
	}
	all := p.memory.Past().Precedents()
	p.keeper.Keep(precedentsKey, all)
	p.latest.Store(&all)
}
