package joblib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/undo"
)

// claimsPrefix begins the topic in which directors claim the runs of a policy's jobs.
const claimsPrefix = "luavs jobs/"

// NoteRoll says that a function is a roll. It finds the director in charge by itself, so its job needs no option once.
func (s *Scheduler) NoteRoll(f lua.LValue) {
	undo.Save(s.env.VM.Undo(), &s.rolls)
	s.rolls = append(s.rolls, f)
}

// restrictToOneDirector implements once = true. Call it after the job has got its unique ID, and before
// [Scheduler.ApplyKeys] changes that by the history of edits, which can differ between directors.
func (s *Scheduler) restrictToOneDirector(j *Job) {
	id := j.tracking.ID
	j.tracking.Once = &model.JobOnce{
		Key:         func() (topic, name string) { return claimsPrefix + s.env.PolicyName(), id },
		Leadership:  func() model.Leadership { return s.env.Elections().Leadership(s.election) },
		ForgetError: func() { s.env.Errors.Dismiss(problem.Problem{Part: j.title()}) },
		HasTasks:    func() bool { return s.env.Work.HasWorkOfJob(j.tracking.Once.ID()) },
	}
}
