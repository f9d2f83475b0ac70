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
	saver  history.Saver
	memory *doctor.Memory
	latest atomic.Pointer[[]status.Precedent] // the only field for other goroutines
}

func recallPast(saver history.Saver) *past {
	var saved []status.Precedent
	json.Unmarshal(saver.Recall()[precedentsKey], &saved) // without them, what is already lost is a hint
	p := &past{saver: saver, memory: doctor.NewMemory(saved)}
	p.latest.Store(&saved)
	return p
}

func (p *past) learn(observations []doctor.Observation, now time.Time) {
	changed := p.memory.Learn(observations, now)
	if !changed {
		return
	}
	all := p.memory.Past().Precedents()
	p.saver.Save(precedentsKey, all)
	p.latest.Store(&all)
}
