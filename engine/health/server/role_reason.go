package server

import (
	"luavs/engine/health/monitor"
	"luavs/engine/model"
)

// A rule may accept several roles, each with its own checks, such as the primary or a replica that is not behind. A
// replica that is behind then also fails the check for the primary. But so does every healthy replica, so that failure
// explains nothing.

// failureBesidesRole returns the check that keeps a server down although its rule would accept its role, or nil.
func failureBesidesRole(srv *Server) *monitor.Monitor {
	if srv.decl.Rule == nil || srv.isDownAsStandby() {
		return nil
	}
	states := ruleInputs{
		actual: func(i int) model.State { return srv.checks[i].State() },
		byRole: func(i int) model.State { return srv.stateByRole(srv.checks[i]) },
	}
	i := states.firstFailure(srv.decl.Rule)
	if i == noCheck {
		return nil
	}
	return srv.checks[i]
}

// ruleInputs give the check at an index its actual state, and the one that it would have if only roles counted.
type ruleInputs struct {
	actual, byRole func(check int) model.State
}

// firstFailure returns the index of the first check that is down, or noCheck. It skips each part of the rule that is
// meant for another role, with all of its checks.
func (s ruleInputs) firstFailure(rule *model.CheckGroup) int {
	for _, part := range rule.Parts {
		isForOtherRole := isDown(part, s.byRole)
		if isForOtherRole || !isDown(part, s.actual) {
			continue
		}
		if part.Rule != nil {
			return s.firstFailure(part.Rule)
		}
		return part.Check
	}
	return noCheck
}

func isDown(part model.CheckGroupItem, stateOf func(check int) model.State) bool {
	if part.Rule == nil {
		return stateOf(part.Check) == model.StateDown
	}
	state, _ := part.Rule.Judge(stateOf)
	return state == model.StateDown
}
