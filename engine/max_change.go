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

// limitChange returns what the kernel should hold of a service: the desired entry, or as much
// of it as max_change allows now.
func (l *loop) limitChange(s *service, desired *ipvs.Entry, now time.Time) *ipvs.Entry {
	limit := s.decl.MaxChange
	if limit == (plan.MaxChange{}) {
		l.stopChange(s)
		return desired
	}
	if s.change == nil {
		s.change = &limitedChange{}
	}
	c, before := s.change, len(s.change.Postponed)
	c.ChangeStep, desired = c.Next(limit, plan.Wish{
		Applied: s.applied, Actual: s.actual, Desired: desired, IsDown: s.servers.IsDown,
		IsMarked: func(a netip.AddrPort) bool { return s.markOf(a).Kind != "" },
	}, now)
	if len(c.Postponed) == 0 {
		return desired
	}
	if before == 0 {
		l.log.Warn("max_change reached; keeping servers until the next step", "service", s.decl.Name, "held", len(c.Postponed), "next", limit.Within)
	}
	c.next.Run = func(time.Time) { l.changes.add(s, inputChanged) }
	l.queue.Schedule(&c.next, c.Since.Add(limit.Within))
	return desired
}

// stopChange ends the present step of a service.
func (l *loop) stopChange(s *service) {
	if s.change != nil {
		l.queue.Remove(&s.change.next)
		s.change = nil
	}
}

// postponed returns the servers that stay in rotation until the next step.
func (s *service) postponed() []ipvs.Destination {
	if s.change == nil {
		return nil
	}
	return s.change.Postponed
}

// isPostponed reports whether the removal of a server is postponed.
func (s *service) isPostponed(addr netip.AddrPort) bool {
	return slices.ContainsFunc(s.postponed(), func(d ipvs.Destination) bool { return d.Addr == addr })
}

// savedChange returns what is saved of the step; nil if there is none.
func (s *service) savedChange() *model.KeptStep {
	if s.change == nil || s.change.Since.IsZero() {
		return nil
	}
	return &model.KeptStep{Since: s.change.Since, Began: addresses(s.change.Before), Held: addresses(s.change.Postponed)}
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
	if c.Since = schedule.Monotonic(k.Since, now); c.Since.After(now) {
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
		len(postponed), len(s.change.Before), s.decl.MaxChange.Within, check.ShortList(addrs, maxListed, ", "))
}
