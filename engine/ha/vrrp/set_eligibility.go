package vrrp

import (
	"cmp"
	"context"
	"time"

	"luavs/engine/model/history"
)

const (
	evaluateEvery = 200 * time.Millisecond

	// callFitEvery is how often [Spec.Fit] is called while the health does not change.
	callFitEvery = time.Second

	// settleLimit is how long a director waits for first results before it is evaluated without them.
	settleLimit = time.Minute
)

// A fitCall is the latest call of [Spec.Fit].
type fitCall struct {
	health Health

	// startedAt is zero if the eligibility has since been decided without the function, which makes its result obsolete.
	startedAt time.Time
	isRunning bool
}

// needsRepeat reports whether the function should be called again.
func (c fitCall) needsRepeat(h Health) bool {
	isOutdated := h != c.health || time.Since(c.startedAt) >= callFitEvery
	return isOutdated && !c.isRunning
}

// assignEvaluators leaves one goroutine running for each policy that has specs. The caller holds the lock.
func (s *Set) assignEvaluators() {
	hasSpecs := map[string]bool{}
	for _, d := range s.declared {
		policy := d.Spec.Policy
		hasSpecs[policy] = true
		if s.evaluators[policy] == nil {
			ctx, cancel := context.WithCancel(context.Background())
			s.evaluators[policy] = cancel
			s.running.Go(func() { s.runEvaluator(ctx, policy) })
		}
	}
	for policy, cancel := range s.evaluators {
		if !hasSpecs[policy] {
			cancel()
			delete(s.evaluators, policy)
		}
	}
}

// runEvaluator keeps the eligibility of the specs of a policy up to date until ctx ends.
func (s *Set) runEvaluator(ctx context.Context, policy string) {
	settledAt := time.Now()
	repeat(ctx, evaluateEvery, func() {
		s.repeatMasters(policy)
		for _, failure := range s.trackPolicy(policy) {
			s.publish(failure)
		}

		h, err := s.Health(ctx, policy)
		if !h.Starting {
			settledAt = time.Now()
		}
		isSettling := h.Starting && !h.Isolated && time.Since(settledAt) < settleLimit
		if err == nil && !isSettling {
			s.evaluate(ctx, policy, h)
		}
	})
}

// evaluate updates the eligibility of the specs of a policy. It does not wait for [Spec.Fit].
func (s *Set) evaluate(ctx context.Context, policy string, overall Health) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, d := range s.declared {
		if d.Spec.Policy != policy {
			continue
		}
		h := overall.concerning(d.Spec)
		unfit := d.Spec.unfitReason(h)
		if unfit != "" || d.Spec.Fit == nil {
			d.fitCall.startedAt = time.Time{}
			s.setEligibility(d, eligibilityOf(unfit, h))
		} else if d.fitCall.needsRepeat(h) {
			s.startFitCall(ctx, d, h)
		}
	}
}

// startFitCall calls [Spec.Fit] in a new goroutine. An error changes nothing, and the policy reports it itself.
// The caller holds the lock.
func (s *Set) startFitCall(ctx context.Context, d *declared, h Health) {
	d.fitCall = fitCall{health: h, startedAt: time.Now(), isRunning: true}
	spec := d.Spec
	s.running.Go(func() {
		isFit, reason, err := spec.Fit(ctx)
		unfit := ""
		if !isFit {
			unfit = cmp.Or(reason, "the fit function returned false")
		}

		s.mu.Lock()
		defer s.mu.Unlock()
		d.fitCall.isRunning = false
		isObsolete := d.fitCall.startedAt.IsZero()
		if err == nil && !isObsolete {
			s.setEligibility(d, eligibilityOf(unfit, h))
		}
	})
}

// eligibilityOf returns the result of an evaluation.
func eligibilityOf(unfit string, h Health) eligibility {
	return eligibility{Known: true, Unfit: unfit, Failing: h.Failing, Incomplete: h.Incomplete, Standing: h.Standing, Lacks: h.Lacks}
}

// setEligibility stores the result of an evaluation. The caller holds the lock.
func (s *Set) setEligibility(d *declared, f eligibility) {
	if f != d.baseEligibility {
		d.baseEligibility = f
		s.updateWorker()
	}
}

// trackPolicy reads the tracked checks of a policy, and returns an event for each new failure.
func (s *Set) trackPolicy(policy string) []event {
	s.mu.Lock()
	defer s.mu.Unlock()
	var events []event
	for name, d := range s.declared {
		if d.Spec.Policy != policy {
			continue
		}
		before := d.tracked
		s.track(d)
		for _, failure := range newFailures(before, d.tracked) {
			events = append(events, event{Name: name, Kind: history.Problem, Reason: failure})
		}
	}
	return events
}

// track reads the tracked checks of a spec. The caller holds the lock.
func (s *Set) track(d *declared) {
	before := d.eligibility()
	d.tracked = nil
	if d.Spec.Track != nil {
		d.tracked = d.Spec.Track()
	}
	if d.eligibility() != before {
		s.updateWorker()
	}
}
