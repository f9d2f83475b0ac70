package control

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// The setting "max_change" limits how many servers may leave the rotation within a period, which is called a step.
// Further removals are postponed until the next step.

// limitedChange is the current step of a service with max_change, and the timer that starts the next one.
type limitedChange struct {
	plan.ChangeStep
	next schedule.Func
}

// recordChangeStep stores the step of max_change that a service is in, and schedules the next one.
func (s *service) recordChangeStep(step plan.ChangeStep) {
	limit := s.decl.MaxChange
	if s.removing || limit == (plan.MaxChange{}) {
		s.stopChange()
		return
	}
	if s.changeStep == nil {
		s.changeStep = &limitedChange{}
	}
	current := s.changeStep
	wasPostponing := len(current.Postponed) > 0
	current.ChangeStep = step
	if len(current.Postponed) == 0 {
		return
	}

	if !wasPostponing {
		s.env.log.Warn("max_change reached; keeping servers until the next step",
			"service", s.decl.Name, "held", len(current.Postponed), "next", limit.Within)
	}
	current.next.Run = func(time.Time) { s.env.changes.add(s, inputChanged) }
	s.env.queue.Schedule(&current.next, current.Since.Add(limit.Within))
}

// stopChange ends the present step of a service.
func (s *service) stopChange() {
	if s.changeStep != nil {
		s.env.queue.Remove(&s.changeStep.next)
		s.changeStep = nil
	}
}

// postponed returns the servers that stay in rotation until the next step, sorted by address.
func (s *service) postponed() []ipvs.Destination {
	if s.changeStep == nil {
		return nil
	}
	return s.changeStep.Postponed
}

// savedChange returns the current step in its saved form, or nil if no step has begun.
func (s *service) savedChange() *model.SavedStep {
	step := s.changeStep
	if step == nil || step.Since.IsZero() {
		return nil
	}
	return &model.SavedStep{Since: step.Since, Began: addresses(step.Before), Held: addresses(step.Postponed)}
}

func addresses(all []ipvs.Destination) []netip.AddrPort {
	addrs := make([]netip.AddrPort, len(all))
	for i, d := range all {
		addrs[i] = d.Addr
	}
	return addrs
}

// restoreChange returns the step that was in progress when the state was saved, or nil if there was none. If the clock
// was set back since, the step begins now, so that it does not last too long.
func restoreChange(saved *model.SavedStep, now time.Time) *limitedChange {
	if saved == nil {
		return nil
	}
	step := &limitedChange{}
	step.Since, _ = clampToNow(saved.Since, time.Time{}, now)
	// Weights are not saved. Any weight above zero stands for a server in rotation.
	for _, addr := range saved.Began {
		step.Before = append(step.Before, ipvs.Destination{Addr: addr, Weight: 1})
	}
	for _, addr := range saved.Held {
		step.Postponed = append(step.Postponed, ipvs.Destination{Addr: addr, Weight: 1})
	}
	// Earlier releases saved the servers that are down first.
	plan.SortMembers(step.Postponed)
	return step
}

// changeProblem describes the servers that stay in rotation because of max_change. It returns "" if there are none.
func (s *service) changeProblem() string {
	postponed := s.postponed()
	if len(postponed) == 0 {
		return ""
	}
	list := textfmt.ShortList(addresses(postponed), phrase.MaxListed, ", ")
	return fmt.Sprintf("max_change: %d of %d servers are due for removal but kept for now; next step within %v: %s",
		len(postponed), len(s.changeStep.Before), s.decl.MaxChange.Within, list)
}
