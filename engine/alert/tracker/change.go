package tracker

import (
	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// A Change is the beginning or the end of a reported problem.
type Change struct {
	// Kind is [model.EventProblem] for a beginning and [model.EventResolved] for an end.
	Kind    model.EventKind
	Problem problem.Problem

	// Dismissed is true if the problem ends because a policy lists it in a [problem.Silence], although its cause may
	// persist. Users read that it "was silenced". The code avoids that word, because [problem.Problem.Silenced] is
	// something else: a problem that is withheld while the director has lost its network.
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
