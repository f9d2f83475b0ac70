package model

import (
	"context"

	"luavs/checks/check"
)

// A CheckGroup combines the states of a server's checks into one: the server is up if enough of the parts are up.
// A CheckGroup is immutable once it is declared.
type CheckGroup struct {
	// Least is how many parts must be up. It is at least 1.
	Least int

	Parts []CheckGroupItem
}

// A CheckGroupItem of a [CheckGroup] is either one check of the server or a nested rule.
type CheckGroupItem struct {
	// Check is an index into [Server.Checks]. It is ignored if Rule is set.
	Check int

	Rule *CheckGroup
}

// A Combiner combines the results of a server's checks with custom code, where a [CheckGroup] is not enough.
type Combiner interface {
	// Combine returns a pass if the server is up, a failure if it is down, or an unknown result to leave its state
	// unchanged. Once every check has a result, it is called after each new one, but never concurrently for one server.
	Combine(ctx context.Context, v *ServerView) check.Result
}

// noCheck takes the place of the index of a check where no single check is responsible for a state.
const noCheck = -1

// Judge evaluates the rule, calling stateOf for the state of each check. The result is unknown as long as checks
// without a state could change it. Judge also returns the index of the first check that is responsible for a down or
// unknown result, or -1 if the result is up.
func (r *CheckGroup) Judge(stateOf func(check int) State) (State, int) {
	var up, unknown int
	firstDown, firstUnknown := noCheck, noCheck
	for _, part := range r.Parts {
		state, check := part.evaluate(stateOf)
		switch state {
		case StateUp:
			up++
		case StateDown:
			if firstDown == noCheck {
				firstDown = check
			}
		default:
			unknown++
			if firstUnknown == noCheck {
				firstUnknown = check
			}
		}
	}

	if up >= r.Least {
		return StateUp, noCheck
	}
	if up+unknown < r.Least {
		return StateDown, firstDown
	}
	return StateUnknown, firstUnknown
}

// evaluate returns the state of the part, and the index of the check that is responsible for it.
func (p CheckGroupItem) evaluate(stateOf func(check int) State) (State, int) {
	if p.Rule != nil {
		return p.Rule.Judge(stateOf)
	}
	return stateOf(p.Check), p.Check
}
