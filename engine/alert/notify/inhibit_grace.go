package notify

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// confirmTimeout limits how long one run waits for a busy engine, because all other problems wait too. The remaining
// servers are then reported by their last results.
const confirmTimeout = 5 * time.Second

// A lateStart is the outage of a server that has used up its time to start.
type lateStart struct {
	noticed time.Time

	// isConfirmed stays true once a check has confirmed the failure, so that a report costs at most one early check.
	isConfirmed bool
}

// withoutStarting returns a list in which the outage of a server that was added or resumed is undecided until its grace
// is over, and a check has then found it failing.
func (n *Notifier) withoutStarting(ctx context.Context, list *model.ProblemList) *model.ProblemList {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	undecided := map[problem.Key]bool{}
	lateStarts := map[problem.Key]lateStart{}
	for _, p := range list.Open {
		key := p.Key()
		startup, isStarting := list.Startups[key]
		switch {
		case !isStarting:
		case n.coverage.isInGrace(startup):
			undecided[key] = true
		case n.coverage.wants(p) && n.coverage.hasSubject(p, n.env.Policy, list.Notified):
			lateStarts[key] = n.confirm(ctx, p, n.lateStarts[key])
			if !lateStarts[key].isConfirmed {
				undecided[key] = true
			}
		}
	}
	n.lateStarts = lateStarts
	return withUndecided(list, undecided)
}

// confirm asks the engine about a late start that is not confirmed yet, and returns its new state.
func (n *Notifier) confirm(ctx context.Context, p problem.Problem, late lateStart) lateStart {
	if late.isConfirmed {
		return late
	}
	// The engine has formatted both values, so they are valid.
	service, _ := ipvs.ParseServiceKey(p.Service)
	addr, _ := netip.ParseAddrPort(p.Addr)
	late.noticed = cmp.Or(late.noticed, time.Now())
	isFailing := n.newest.Load().env.Handle.ConfirmFailure(ctx, service, addr, late.noticed)
	late.isConfirmed = isFailing || errors.Is(ctx.Err(), context.DeadlineExceeded)
	return late
}

// isInGrace reports whether a server still has time to start. That time is granted by the notifier's field grace, or by
// the rolling restart that has resumed the server.
func (c *Coverage) isInGrace(s model.Startup) bool {
	return time.Since(s.Since) < c.Grace || time.Now().Before(s.Awaited)
}
