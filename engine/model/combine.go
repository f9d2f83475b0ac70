package model

import (
	"context"

	"luavs/checks"
	"luavs/engine/health"
)

// A Rule makes one verdict from those of a server's checks: it is up if enough of its parts are up.
// A Rule never changes once it is declared.
type Rule struct {
	Least int // how many parts must be up; 1 or more
	Parts []Part
}

// A Part is a check of the server, or a rule for some of them.
type Part struct {
	Check int   // its place in [Server.Checks]; ignored if there is a rule
	Rule  *Rule // nil for a check
}

// A Combiner makes one verdict from those of a server's checks by rules of its own: pass is up,
// fail is down, unknown changes nothing. It is called after every result once each check has
// one, but never twice at once for one server.
type Combiner interface {
	Combine(ctx context.Context, v *ServerView) checks.Result
}

// Judge returns the state by the rule, and which check decided, or -1 for up. The state is unknown as
// long as checks without a result could make a difference.
func (r *Rule) Judge(all func(check int) health.State) (health.State, int) {
	up, unknown, firstDown, firstUnknown := 0, 0, -1, -1
	for _, p := range r.Parts {
		switch state, which := p.judge(all); state {
		case health.StateUp:
			up++
		case health.StateDown:
			if firstDown < 0 {
				firstDown = which
			}
		default:
			unknown++
			if firstUnknown < 0 {
				firstUnknown = which
			}
		}
	}
	switch {
	case up >= r.Least:
		return health.StateUp, -1
	case up+unknown < r.Least:
		return health.StateDown, firstDown
	}
	return health.StateUnknown, firstUnknown
}

func (p Part) judge(all func(check int) health.State) (health.State, int) {
	if p.Rule != nil {
		return p.Rule.Judge(all)
	}
	return all(p.Check), p.Check
}
