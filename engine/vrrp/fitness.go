package vrrp

import (
	"cmp"
	"context"
	"slices"
	"time"

	"luavs/engine/journal"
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

	// The kernel has rejected some or all of the virtual servers, so that it would refuse their clients.
	SomeRejected, AllRejected bool
}

// fitness says whether the director should have the addresses. While that is not known, it neither gives
// them up nor asks for them, so that restarts and reloads move nothing.
type fitness struct {
	Known bool
	Unfit string // why; empty if it is fit

	// Directors notice one after the other that all servers are gone. The later one must not take over.
	Failing bool

	// The kernel lacks some virtual servers. The others may lack them too, so it relieves a master that is not fit, but no other.
	Incomplete bool

	Barred   bool // it must not have the addresses, even as the last director; see [Spec.StrictTrack]
	Unproven bool // a tracked check that can bar it has no result yet

	Weighted bool // tracked checks can change the priority
	Weight   int  // by so much at present
	Impaired bool // one of those checks is down
}

func (f fitness) isReady() bool { return f.Known && f.Unfit == "" && !f.Failing }

// A verdict is the fitness of a spec by the health of the servers and the function of the policy.
type verdict struct {
	fitness
	health  Health // when the function was last asked
	asked   time.Time
	pending bool
}

// judge keeps the fitness of the specs of a policy up to date until ctx ends.
func (s *Set) judge(ctx context.Context, policy string) {
	settled := time.Now()
	repeat(ctx, judgeEvery, func() {
		s.readTracked(policy)
		h, err := s.Health(ctx, policy)
		if !h.Starting {
			settled = time.Now()
		}
		if err != nil || h.Starting && !h.Isolated && time.Since(settled) < settleLimit {
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, d := range s.declared {
			if d.Spec.Policy == policy {
				s.assess(ctx, d, h)
			}
		}
	})
}

// assess renews the verdict of a spec if that is due. The caller has the lock.
func (s *Set) assess(ctx context.Context, d *declared, h Health) {
	v := &d.verdict
	if why, final := d.Spec.judgeHealth(h); final {
		v.asked = time.Time{}
		s.setVerdict(d, why, h)
		return
	}
	if v.pending || h == v.health && time.Since(v.asked) < askEvery {
		return
	}
	v.health, v.asked, v.pending = h, time.Now(), true
	ask := d.Spec.Fit
	s.running.Go(func() {
		fit, why, err := ask(ctx)
		why = cmp.Or(why, "the fit function returned false")
		if fit {
			why = ""
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		v.pending = false
		isOutdated := v.asked.IsZero()
		if err == nil && !isOutdated { // the policy reports its own errors
			s.setVerdict(d, why, h)
		}
	})
}

// judgeHealth returns why the director is not fit, and whether that holds without asking the policy.
func (s Spec) judgeHealth(h Health) (why string, final bool) {
	switch {
	case h.Isolated:
		return "no server responds", true
	case h.AllRejected:
		return "the kernel has rejected its virtual servers", true
	case s.Fit == nil && h.NoneUp && s.ID != 0: // a small site is never isolated; an announce would lose its sorry page
		return "no server is up", true
	}
	return "", s.Fit == nil
}

func (s *Set) setVerdict(d *declared, unfit string, h Health) {
	if f := (fitness{Known: true, Unfit: unfit, Failing: h.Failing, Incomplete: h.SomeRejected}); f != d.verdict.fitness {
		d.verdict.fitness = f
		s.reorder()
	}
}

// readTracked takes the results of the tracked checks of a policy. The failure of one without a weight is
// reported as the reason why the director is not fit.
func (s *Set) readTracked(policy string) {
	var failures []event
	s.locked(func() {
		for name, d := range s.declared {
			if d.Spec.Policy != policy {
				continue
			}
			before := d.tracked
			s.track(d)
			for _, t := range d.tracked {
				wasDown := slices.ContainsFunc(before, func(b Tracked) bool { return b.Name == t.Name && b.State == t.State })
				if t.Weight != 0 && !wasDown && t.Failure() != "" {
					failures = append(failures, event{Name: name, Kind: journal.Problem, Reason: t.Failure()})
				}
			}
		}
	})
	for _, e := range failures {
		s.tell(e)
	}
}

// track reads the tracked checks of a spec. The caller has the lock.
func (s *Set) track(d *declared) {
	before := d.fitness()
	d.tracked = nil
	if d.Spec.Track != nil {
		d.tracked = d.Spec.Track()
	}
	if d.fitness() != before {
		s.reorder()
	}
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
