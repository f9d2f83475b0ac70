package monitor

import (
	"time"

	"luavs/checks"
	"luavs/engine/health"
)

// maxResults is the size of a resultCache.
const maxResults = 64

// resultCache has recent results, without Took. Most servers have equal results, which share their
// memory in this way.
type resultCache map[checks.Result]*checks.Result

// intern returns a pointer to an equal result, which never changes.
func (c resultCache) intern(r checks.Result) *checks.Result {
	known := c[r]
	if known == nil {
		if len(c) == maxResults {
			clear(c)
		}
		known = &r
		c[r] = known
	}
	return known
}

// storeResult keeps the result of a run.
func (m *Monitor) storeResult(r checks.Result, at time.Time, cache resultCache) {
	m.took, r.Took = r.Took, 0
	m.answered, m.at = true, at
	m.failure = m.latestFailure()
	if m.last == nil || *m.last != r {
		r.Reason = checks.OneLine(r.Reason) // it may quote the server
		m.last = cache.intern(r)
	}
}

// assumeHealth sets the health of a monitor that has no result yet, with the reason.
func (m *Monitor) assumeHealth(health health.Health, reason string) {
	r := m.Result()
	r.Reason = reason
	m.health, m.last = health, &r
}

// applyAdvice updates the advice on the weight after a result. The advice of a pass applies until the
// next pass, or until the check is down.
func (m *Monitor) applyAdvice(r checks.Result) {
	switch {
	case m.health.State == health.StateDown:
		m.setAdvice(checks.Advice{})
	case r.Outcome == checks.Degraded && r.Advice.Kind == checks.NoAdvice:
		m.setAdvice(m.check.Degraded)
	case r.Outcome == checks.Pass || r.Outcome == checks.Degraded:
		m.setAdvice(r.Advice)
	}
}

// setAdvice sets the advice that applies now.
func (m *Monitor) setAdvice(a checks.Advice) {
	switch {
	case a == (checks.Advice{}):
		m.advice = nil
	case m.advice == nil || *m.advice != a:
		m.advice = new(checks.Advice)
		*m.advice = a
	}
}
