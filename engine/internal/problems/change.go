package problems

import "luavs/engine/model"

// A Change is the beginning or the end of a reported problem.
type Change struct {
	// Kind is [model.EventProblem] for a beginning and [model.EventResolved] for an end.
	Kind    model.EventKind
	Problem model.Problem

	// Dismissed is true if the problem ends because a policy has silenced it. Its cause may persist.
	Dismissed bool
}

// Reason describes the change in one sentence, for the event handlers of policies.
func (c Change) Reason() string {
	if c.Dismissed {
		return "silenced: " + c.Problem.Text()
	}
	return c.Problem.Text()
}

func (c Change) isBeginning() bool { return c.Kind == model.EventProblem }
