package jobs

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/jobs/joblog"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/internal/textfmt"
)

// This file finds the jobs, remedies, windows and notifiers that an operator names, and reports their pauses in the
// status and the event history. The pauses themselves belong to each [model.PauseSwitch].

// maxListed is how many targets an error names.
const maxListed = 20

// A PauseTarget is something that can be paused.
type PauseTarget struct {
	Policy string
	Kind   model.PauseKind
	Name   string
	Switch model.PauseSwitch
}

// Status describes a pause of the target.
func (t PauseTarget) Status(p model.Pause) status.PauseStatus {
	return status.PauseStatus{Policy: t.Policy, Kind: t.Kind, Name: t.Name, Pause: p}
}

// Is reports whether two targets are the same.
func (t PauseTarget) Is(other PauseTarget) bool {
	return t.Policy == other.Policy && t.Switch.Key() == other.Switch.Key()
}

// title tells a job from a window with the same name, as in "job backup".
func (t PauseTarget) title() string { return string(t.Kind) + " " + t.Name }

func (t PauseTarget) titleWithPolicy() string { return t.title() + " in " + t.Policy }

// PauseStatuses returns the pauses that are in effect.
func PauseStatuses(all []PauseTarget) (pauses []status.PauseStatus) {
	for _, t := range all {
		if p := t.Switch.Get(); p != nil {
			pauses = append(pauses, t.Status(*p))
		}
	}
	return pauses
}

// ToPause returns the targets that a name or a title stands for. It returns several only if nothing tells them apart,
// as with the remedies that one line declares in a loop.
func ToPause(all []PauseTarget, name string) ([]PauseTarget, error) {
	found, err := known(all, name)
	matches := describe(found, PauseTarget.titleWithPolicy)
	if len(matches) > 1 {
		return nil, fmt.Errorf("%q matches %s; write its kind too, as in %q, or choose a policy with --policy",
			name, textfmt.ShortList(matches, maxListed, ", "), found[0].title())
	}
	return found, err
}

// ToResume returns all paused targets that a name or a title stands for.
func ToResume(all []PauseTarget, name string) ([]PauseTarget, error) {
	found, err := known(all, name)
	if err != nil {
		return nil, err
	}
	paused := slices.DeleteFunc(found, func(t PauseTarget) bool { return t.Switch.Get() == nil })
	if len(paused) == 0 {
		return nil, fmt.Errorf("%s is not paused", name)
	}
	return paused, nil
}

// NamedTargets returns all targets that a name or a title stands for.
func NamedTargets(all []PauseTarget, name string) []PauseTarget {
	return slices.DeleteFunc(slices.Clone(all), func(t PauseTarget) bool { return name != t.Name && name != t.title() })
}

// known is like [NamedTargets], but fails if there is no such target.
func known(all []PauseTarget, name string) ([]PauseTarget, error) {
	if len(all) == 0 {
		return nil, errors.New("there are no jobs, remedies or windows, and no notifier has the field name")
	}
	found := NamedTargets(all, name)
	if len(found) == 0 {
		titles := textfmt.ShortList(describe(all, PauseTarget.title), maxListed, ", ")
		return nil, fmt.Errorf("unknown name %q; known: %s", textfmt.OneLine(name), titles)
	}
	return found, nil
}

// describe returns the different texts of some targets, sorted.
func describe(all []PauseTarget, text func(PauseTarget) string) (texts []string) {
	for _, t := range all {
		texts = append(texts, text(t))
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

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
