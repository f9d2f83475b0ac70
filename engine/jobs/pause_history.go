package jobs

import (
	"time"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
)

// A PauseHistory records in the event history when the pauses of one policy begin and end, whichever director has got the
// command. It belongs to the loop of its policy, which alone calls it.
type PauseHistory struct {
	events *history.Log

	// started is when the loop has started. An older pause was not given to this process, which does not record it.
	started time.Time

	// seen has the pauses at the last call of Update, by the keys of their switches.
	seen map[string]model.Pause
}

// NewPauseHistory returns a history that has seen no pause yet.
func NewPauseHistory(j *history.Log) *PauseHistory {
	return &PauseHistory{events: j, started: time.Now()}
}

// Update records the pauses that have begun or ended since its last call.
func (h *PauseHistory) Update(all []PauseTarget, now time.Time) {
	present := map[string]model.Pause{}
	for _, t := range all {
		key := t.Switch.Key()
		before, wasPaused := h.seen[key]
		p := t.Switch.Get()
		switch {
		case p != nil:
			present[key] = *p
			isNew := !p.Since.Equal(before.Since) && !p.Since.Before(h.started)
			if isNew {
				h.add(t, history.Pause, reasonOf(*p), p.By)
			}
		case wasPaused && now.Before(before.Until):
			h.add(t, history.Resume, "on another director", "")
		case wasPaused:
			h.add(t, history.Resume, "the pause has expired", "")
		}
	}
	h.seen = present
}

// Resumed records that an operator has ended a pause on this director. The store does not keep who that was.
func (h *PauseHistory) Resumed(t PauseTarget, why, by string) {
	delete(h.seen, t.Switch.Key())
	h.add(t, history.Resume, why, by)
}

func (h *PauseHistory) add(t PauseTarget, kind history.Kind, reason, by string) {
	h.events.Add(t.Policy, joblog.Subject(t.Policy, t.title()), kind, reason, by)
}

func reasonOf(p model.Pause) string {
	end := "until " + p.Until.Local().Format(time.DateTime)
	if p.Why == "" {
		return end
	}
	return p.Why + "; " + end
}
