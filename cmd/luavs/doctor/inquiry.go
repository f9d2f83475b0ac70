package doctor

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// inquiryInterval is how long the result of an inquiry is used.
	inquiryInterval = 30 * time.Second

	// calmInterval applies instead while clients show that all is well.
	calmInterval = 5 * time.Minute

	// inquiryPatience is how long a fault must last to count. It outlasts a failover of keepalived, during which no
	// host has the VIP, and a reload of the firewall, during which a rule may be absent.
	inquiryPatience = 5 * time.Second
)

// An inquiry repeats a test that is too costly for every examination, and remembers which subjects keep failing it.
type inquiry[Subject comparable] struct {
	testedAt     time.Time
	subjects     map[Subject]bool
	failingSince map[Subject]time.Time
}

// update runs the test after an interval or for a new subject, and forgets all other subjects. The test returns those
// that fail it.
func (q *inquiry[Subject]) update(subjects []Subject, now time.Time, interval time.Duration, test func([]Subject) []Subject) {
	current := make(map[Subject]bool, len(subjects))
	for _, s := range subjects {
		current[s] = true
	}
	maps.DeleteFunc(q.failingSince, func(s Subject, _ time.Time) bool { return !current[s] })
	hasNew := slices.ContainsFunc(subjects, func(s Subject) bool { return !q.subjects[s] })
	q.subjects = current
	isDue := hasNew || q.isUndecided() || now.Sub(q.testedAt) >= interval
	if len(subjects) == 0 || !isDue {
		return
	}
	failing := map[Subject]time.Time{}
	for _, s := range test(subjects) {
		failing[s] = cmp.Or(q.failingSince[s], now)
	}
	q.testedAt, q.failingSince = now, failing
}

// hasConfirmed reports whether a subject has failed for long enough.
func (q *inquiry[Subject]) hasConfirmed(s Subject) bool {
	since, fails := q.failingSince[s]
	return fails && q.testedAt.Sub(since) >= inquiryPatience
}

// isUndecided reports whether a subject has only just begun to fail.
func (q *inquiry[Subject]) isUndecided() bool {
	for s := range q.failingSince {
		if !q.hasConfirmed(s) {
			return true
		}
	}
	return false
}
