package problems

import (
	"encoding/json"

	"luavs/engine/journal"
	"luavs/engine/model"
)

const (
	savedKey = "open"

	// maxSaved is how many problems survive a restart. The others begin again.
	maxSaved = 1000
)

// UseKeeper continues with the problems that the last process has reported. Call it before any other method.
func (t *Tracker) UseKeeper(k journal.Keeper) {
	t.keeper, t.entries = k, map[model.ProblemKey]*entry{}
	var saved []model.Problem
	json.Unmarshal(k.Recall()[savedKey], &saved) // without them, open problems begin again
	for _, p := range saved {
		t.entries[p.Key()] = &entry{problem: p, first: p.Since, isReported: true}
	}
	t.publish(model.ProblemList{})
}

func (t *Tracker) save() {
	if t.keeper == nil {
		return
	}
	var open []model.Problem
	for _, e := range inOrder(t.entries) {
		if e.isReported && len(open) < maxSaved {
			open = append(open, e.problem)
		}
	}
	t.keeper.Keep(savedKey, open)
}
