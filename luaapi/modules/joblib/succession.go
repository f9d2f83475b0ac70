package joblib

import (
	"slices"

	"luavs/engine/store/identity"
)

// This file decides which job of a new version an old run belongs to. It concerns only the jobs that the file declares,
// because nobody knows at a reload which jobs set-up code or a handler will create.

// A likeness is what a job has in common with the one that it continues.
type likeness struct {
	text string
	code identity.CodeHash
}

// A successionRule pairs the jobs of two versions that are alike, among those that it selects from each.
type successionRule struct {
	likeness     func(*Job) likeness
	ofOld, ofNew func([]*Job) []*Job
}

// successionRules apply in their order, each to the jobs that are still unpaired.
var successionRules = []successionRule{
	{byID, all, all},
	{byFunction, all, all},
	// The function captures a value that has changed, such as the time of the load.
	{byCode, withOwnCode, withOwnCode},
	// The job has got a name, and its function was edited too.
	{bySchedule, withoutName, all},
}

// byID stands for the name, or without one for the schedule.
func byID(j *Job) likeness       { return likeness{text: j.tracking.ID} }
func byFunction(j *Job) likeness { return likeness{code: j.codeHash} }
func byCode(j *Job) likeness     { return likeness{code: identity.CodeHash{Code: j.codeHash.Code}} }
func bySchedule(j *Job) likeness { return likeness{text: j.tracking.When} }

func all(jobs []*Job) []*Job { return jobs }

func withoutName(jobs []*Job) []*Job {
	return slices.DeleteFunc(slices.Clone(jobs), func(j *Job) bool { return j.isNamed })
}

// withOwnCode omits the jobs that only their captured values tell apart, such as those of a loop.
func withOwnCode(jobs []*Job) []*Job {
	uses := map[likeness]int{}
	for _, j := range jobs {
		uses[byCode(j)]++
	}
	return slices.DeleteFunc(slices.Clone(jobs), func(j *Job) bool { return uses[byCode(j)] > 1 })
}

// ContinueJobs makes each job wait for the old runs that belong to it, and cancels those that belong to none. Call it
// after [Scheduler.ApplyKeys], before the jobs start. It needs no VM lock.
func (s *Scheduler) ContinueJobs(previous *Scheduler) {
	jobs := slices.DeleteFunc(slices.Clone(s.declared), func(j *Job) bool { return j.canceled.Load() })
	isDeclared := map[string]bool{}
	for _, j := range jobs {
		isDeclared[j.tracking.ID] = true
	}
	// An ID that is declared again takes its old runs back.
	formerIDs := func(old *Job) []string {
		ids := append([]string{old.tracking.ID}, old.tracking.FormerIDs...)
		return slices.DeleteFunc(ids, func(id string) bool { return isDeclared[id] })
	}

	successors := pair(previous.declared, jobs)
	var orphans []string
	for _, old := range previous.declared {
		if j := successors[old]; j != nil {
			j.tracking.FormerIDs = formerIDs(old)
		} else {
			old.isDeleted.Store(true)
			orphans = append(orphans, formerIDs(old)...)
		}
	}
	s.env.Work.CancelOldJobs(orphans)
}

// pair returns the successor of each old job that has one. Jobs that are alike are paired in their order.
func pair(oldJobs, newJobs []*Job) (successors map[*Job]*Job) {
	successors = map[*Job]*Job{}
	isPaired := map[*Job]bool{}
	for _, rule := range successionRules {
		candidates := map[likeness][]*Job{}
		for _, j := range rule.ofNew(newJobs) {
			if !isPaired[j] {
				candidates[rule.likeness(j)] = append(candidates[rule.likeness(j)], j)
			}
		}
		for _, old := range rule.ofOld(oldJobs) {
			alike := candidates[rule.likeness(old)]
			if successors[old] == nil && len(alike) > 0 {
				successors[old], isPaired[alike[0]] = alike[0], true
				candidates[rule.likeness(old)] = alike[1:]
			}
		}
	}
	return successors
}
