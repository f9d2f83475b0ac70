package tracker

import (
	"encoding/json"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

const (
	// savedKey names the record with the open problems. It is part of the state file's format and must not change.
	savedKey = "open"

	// maxSaved limits the size of that record. Only that many problems are saved, the oldest first. The rest are
	// reported again after a restart.
	maxSaved = 1000
)

// UseSaver makes the tracker save its open problems, and restores those that the previous process saved, so that
// they are not reported again. Call it before any other method.
func (t *Tracker) UseSaver(saver history.Saver) {
	t.saver = saver

	// The error is ignored, because a missing or damaged record only means that open problems are reported again.
	var saved []problem.Problem
	_ = json.Unmarshal(saver.Recall()[savedKey], &saved)

	t.entries = map[problem.Key]*entry{}
	for _, p := range saved {
		// The saved format has the name of a virtual IP only as part of its declaration, as in "vrrp web".
		_, p.VIPName, _ = strings.Cut(p.VIP, " ")
		t.entries[p.Key()] = &entry{problem: p, firstSeen: p.Since, isReported: true}
	}

	// Publishing lets Date return the original start times even before the first survey.
	t.publish(model.ProblemList{})
}

// save stores the problems that have been reported and not resolved.
func (t *Tracker) save() {
	if t.saver == nil {
		return
	}

	var open []problem.Problem
	for _, e := range oldestFirst(t.entries) {
		if e.isReported && len(open) < maxSaved {
			open = append(open, e.problem)
		}
	}
	t.saver.Save(savedKey, open)
}
