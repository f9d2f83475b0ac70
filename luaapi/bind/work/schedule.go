package work

import (
	"cmp"
	"slices"

	"luavs/engine/model"
)

// A run may create a repeating job, for example to poll until a server is back. Old code gets no new run, so that job
// ends with its version even under reload_grace, and nothing creates it again.

const useLoop = "reload_grace does not keep a job that a job or handler has created, so write a loop with sleep"

// A schedule is such a job.
type schedule struct {
	creator  Parent
	describe func() model.Work
}

// NoteSchedule notes a repeating job until end is called. Its loss is reported if a run or a [OneOff] has created it.
// The function describe must neither block nor call the registry.
func (r *Registry) NoteSchedule(from Parent, describe func() model.Work) (end func()) {
	defer r.lock().unlock()
	if r.schedules == nil {
		r.schedules = map[*schedule]bool{}
	}
	s := &schedule{creator: from, describe: describe}
	r.schedules[s] = true
	return func() {
		defer r.lock().unlock()
		delete(r.schedules, s)
	}
}

// reportSchedules reports and forgets the jobs whose creator matches. With reload_grace, that waits until the version is
// closed, because an old run may still cancel the job that it has created, and nothing is then lost.
func (r *Registry) reportSchedules(cause model.Interruption, matches func(creator Parent) bool) {
	var lost []model.Work
	for s := range r.schedules {
		if !matches(s.creator) {
			continue
		}
		delete(r.schedules, s)
		w := s.describe()
		w.Origin = r.originOfLoss(s.creator.run, s.creator.oneOff)
		if w.Origin.ID != "" {
			lost = append(lost, w)
		}
	}
	slices.SortFunc(lost, func(a, b model.Work) int { return cmp.Compare(a.Name, b.Name) })
	if r.isReplaced {
		cause.Why = reloaded
	}
	if cause != byOperator {
		cause = model.Interruption{Why: cause.Why, Advice: useLoop}
	}
	if r.supervisor != nil {
		r.supervisor.Interrupted(lost, cause)
	}
}
