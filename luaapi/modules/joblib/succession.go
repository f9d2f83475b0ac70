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

// successionRules pair the jobs of two versions, each rule those that are still unpaired.
var successionRules = []struct{ ofOld, ofNew func(*Job) likeness }{
	{byID, byID},
	{byFunction, byFunction},
	// The job has got a name, and its function was edited too.
	{byScheduleIfUnnamed, bySchedule},
}

// byID stands for the name, or without one for the schedule.
func byID(j *Job) likeness       { return likeness{text: j.tracking.ID} }
func byFunction(j *Job) likeness { return likeness{code: j.codeHash} }
func bySchedule(j *Job) likeness { return likeness{text: j.tracking.When} }

func byScheduleIfUnnamed(j *Job) likeness {
	if j.isNamed {
		return likeness{}
	}
	return bySchedule(j)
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
		for _, j := range newJobs {
			if !isPaired[j] {
				candidates[rule.ofNew(j)] = append(candidates[rule.ofNew(j)], j)
			}
		}
		for _, old := range oldJobs {
			alike := candidates[rule.ofOld(old)]
			if successors[old] == nil && len(alike) > 0 {
				successors[old], isPaired[alike[0]] = alike[0], true
				candidates[rule.ofOld(old)] = alike[1:]
			}
		}
	}
	return successors
}
