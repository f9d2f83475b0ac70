package vrrp

import (
	"cmp"
	"context"
	"time"
)

const (
	judgeEvery = 200 * time.Millisecond
	askEvery   = time.Second // the function of the policy, if nothing has changed

	// settleLimit is how long a director waits for first results before it is judged without them.
	settleLimit = time.Minute
)

// Health is what the checks say about the director.
type Health struct {
	Starting bool   // a virtual server waits for its first results
	Isolated bool   // no server responds
	NoneUp   bool   // servers are down, and none is up
	Failing  bool   // all servers of a virtual server that are still up have failed their last check
	Changes  uint64 // differs when something has happened
}

// fitness says whether the director should have the addresses. While that is not known, it neither gives
// them up nor asks for them, so that restarts and reloads move nothing.
type fitness struct {
	Known bool
	Unfit string // why; empty if it is fit

	// Directors notice one after the other that all servers are gone. The later one must not take over.
	Failing bool
}

func (f fitness) isReady() bool { return f.Known && f.Unfit == "" && !f.Failing }

// judge keeps the fitness of a spec up to date until ctx ends.
func (s *Set) judge(ctx context.Context, d *declared) {
	var last Health
	var asked time.Time
	settled := time.Now()
	repeat(ctx, judgeEvery, func() {
		var spec Spec
		s.locked(func() { spec = d.Spec })
		h, err := s.Health(ctx, spec.Policy)
		if !h.Starting {
			settled = time.Now()
		}
		if err != nil || h.Starting && !h.Isolated && time.Since(settled) < settleLimit || h == last && time.Since(asked) < askEvery {
			return
		}
		last, asked = h, time.Now()
		why, err := spec.whyUnfit(ctx, h)
		if f := (fitness{true, why, h.Failing}); err == nil && f != d.Fitness { // the policy reports its own errors
			s.change(func() { d.Fitness = f })
		}
	})
}

func (s Spec) whyUnfit(ctx context.Context, h Health) (string, error) {
	switch {
	case h.Isolated:
		return "no server responds", nil
	case s.Fit == nil && h.NoneUp && s.ID != 0: // a small site is never isolated; an announce would lose its sorry page
		return "no server is up", nil
	case s.Fit == nil:
		return "", nil
	}
	fit, why, err := s.Fit(ctx)
	if fit {
		return "", err
	}
	return cmp.Or(why, "the function fit says no"), err
}

// repeat calls f at once, and then at an interval until ctx ends.
func repeat(ctx context.Context, every time.Duration, f func()) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for ctx.Err() == nil {
		f()
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}
