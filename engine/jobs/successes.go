package jobs

import (
	"time"

	"luavs/engine/model/problem"
)

// OnceSuccesses returns [model.ProblemList.OnceJobs] for the jobs of this policy.
func (s *Set) OnceSuccesses() map[problem.Key]time.Time {
	var successes map[problem.Key]time.Time
	for id, j := range s.tracked {
		if j.claim == nil {
			continue
		}
		if successes == nil {
			successes = map[problem.Key]time.Time{}
		}
		key := problem.Key{Name: problem.JobFailed, Owner: s.env.Policy, Part: id}
		successes[key] = j.record.Status().LastSuccess
	}
	return successes
}
