package cluster

import "luavs/engine/model/history"

// Standing says how the results of this director relate to the verdict on a target.
type Standing uint8

// The kinds of standing.
const (
	Unchecked   Standing = iota // Other directors run the check.
	Uncontested                 // No verdict contradicts this director's results.
	Outvoted                    // It got a contrary result, or an error, although the verdict was known.
)

const outvotedProblem = "is outvoted on most of its checks; " +
	"compare its policies, programs and network with those of the other directors"

// standings tell whether the others overrule this director. Its table then looks healthy, whatever is wrong
// with its checks.
type standings struct {
	// targetsBy counts the targets with each standing. The count of Unchecked means nothing.
	targetsBy  [Outvoted + 1]int
	isOutvoted bool
}

// SetStanding records how this director stands on the target.
func (t *Target) SetStanding(s Standing) {
	g := t.voter.Group
	g.mu.Lock()
	defer g.mu.Unlock()
	if s == t.standing {
		return
	}
	g.targetsBy[t.standing]--
	g.targetsBy[s]++
	t.standing = s
	g.toWrite.raise()
}

// updateStanding reports when this director is outvoted on most checks, unless it is already known to abstain.
func (g *Group) updateStanding() {
	isOutvoted := g.targetsBy[Outvoted] > g.targetsBy[Uncontested] && !g.abstains
	if isOutvoted == g.isOutvoted {
		return
	}
	g.isOutvoted = isOutvoted
	if isOutvoted {
		g.Log.Warn("this director is outvoted on most of its checks", "outvoted", g.targetsBy[Outvoted])
		g.note(g.Name, history.Problem, g.Name+" "+outvotedProblem)
	} else {
		g.Log.Info("this director is no longer outvoted")
	}
}
