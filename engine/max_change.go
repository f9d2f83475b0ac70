package engine

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/schedule"
	"luavs/ipvs"
)

// limitedChange is the present step of a service with max_change, and the timer for the next one.
type limitedChange struct {
	plan.ChangeStep
	next schedule.Func
}

// recordChangeStep stores the step of max_change that a service is in, and schedules the next one.
func (l *loop) recordChangeStep(s *service, step plan.ChangeStep) {
	limit := s.decl.MaxChange
	if s.removing || limit == (plan.MaxChange{}) {
		l.stopChange(s)
		return
	}
	if s.limit == nil {
		s.limit = &limitedChange{}
	}
	c, wasHolding := s.limit, len(s.limit.Postponed) > 0
	c.ChangeStep = step
	if len(c.Postponed) == 0 {
		return
	}
	if !wasHolding {
		l.log.Warn("max_change reached; keeping servers until the next step", "service", s.decl.Name, "held", len(c.Postponed), "next", limit.Within)
	}
	c.next.Run = func(time.Time) { l.changes.add(s, inputChanged) }
	l.queue.Schedule(&c.next, c.Since.Add(limit.Within))
}

// stopChange ends the present step of a service.
func (l *loop) stopChange(s *service) {
	if s.limit != nil {
		l.queue.Remove(&s.limit.next)
		s.limit = nil
	}
}

// postponed returns the servers that stay in rotation until the next step.
func (s *service) postponed() []ipvs.Destination {
	if s.limit == nil {
		return nil
	}
	return s.limit.Postponed
}

// isPostponed reports whether the removal of a server is postponed.
func (s *service) isPostponed(addr netip.AddrPort) bool {
	return slices.ContainsFunc(s.postponed(), func(d ipvs.Destination) bool { return d.Addr == addr })
}

// savedChange returns what is saved of the step; nil if there is none.
func (s *service) savedChange() *model.KeptStep {
	if s.limit == nil || s.limit.Since.IsZero() {
		return nil
	}
	return &model.KeptStep{Since: s.limit.Since, Began: addresses(s.limit.Before), Held: addresses(s.limit.Postponed)}
}

func addresses(all []ipvs.Destination) []netip.AddrPort {
	addrs := make([]netip.AddrPort, len(all))
	for i, d := range all {
		addrs[i] = d.Addr
	}
	return addrs
}

// restoreChange returns the step that was under way before the process started. If the clock was set
// back meanwhile, the step begins now, so that it is not too long.
func restoreChange(k *model.KeptStep, now time.Time) *limitedChange {
	if k == nil {
		return nil
	}
	c := &limitedChange{}
	c.Since = schedule.Monotonic(k.Since, now)
	if c.Since.After(now) {
		c.Since = now
	}
	for _, addr := range k.Began {
		c.Before = append(c.Before, ipvs.Destination{Addr: addr, Weight: 1})
	}
	for _, addr := range k.Held {
		c.Postponed = append(c.Postponed, ipvs.Destination{Addr: addr, Weight: 1})
	}
	return c
}

// changeProblem says which servers stay in rotation because of max_change; empty if none do.
func (s *service) changeProblem() string {
	postponed := s.postponed()
	if len(postponed) == 0 {
		return ""
	}
	var addrs []netip.AddrPort
	for _, d := range postponed {
		addrs = append(addrs, d.Addr)
	}
	return fmt.Sprintf("max_change: %d of %d servers are due for removal but kept for now; next step within %v: %s",
		len(postponed), len(s.limit.Before), s.decl.MaxChange.Within, check.ShortList(addrs, maxListed, ", "))
}
