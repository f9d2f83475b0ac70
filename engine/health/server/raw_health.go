package server

import (
	"slices"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// A rawHealth is the state that a server's checks give it before any hold-down, and the result that explains it.
type rawHealth struct {
	state  model.State
	result check.Result

	// overruledBy is the rule that has replaced the verdict of the server's own checks, or nil.
	overruledBy *reason.Reason
}

// noCheck takes the place of the index of a check when the server is up, for which no single check is responsible.
const noCheck = -1

// Result returns the result of a check, of the Combiner or of the registry that explains the server's health.
func (srv *Server) Result() check.Result { return srv.currentRawHealth().result }

// currentRawHealth evaluates the server's own checks and its registry together.
func (srv *Server) currentRawHealth() rawHealth {
	return srv.applyDoubt(srv.applyRegistry(srv.checkedHealth()))
}

// checkedHealth evaluates the checks that the director runs itself, without the registry's result.
func (srv *Server) checkedHealth() rawHealth {
	if len(srv.checks) == 0 && srv.removed && srv.failed {
		// Losing its checks or its registry does not repair a server.
		return rawHealth{state: model.StateDown, result: check.Result{Outcome: check.Fail, Reason: "failed when it was last checked"}}
	}
	if len(srv.checks) == 0 {
		return rawHealth{state: model.StateUp, result: check.Result{Outcome: check.Pass, Reason: "has no checks"}}
	}
	if srv.combined != nil {
		result := srv.combined.result
		result.Reason = withMissingReport(result.Reason, srv.checks)
		return rawHealth{state: srv.combined.state, result: result}
	}

	state, responsible := srv.evaluate((*monitor.Monitor).State)
	if responsible == noCheck {
		// The server is up. Every rule requires at least one check to be up, so latestUpCheck is not nil.
		return rawHealth{state: state, result: srv.latestUpCheck().Result()}
	}
	result := srv.checks[responsible].Result()
	if state == model.StateDown && result.Standby && !result.Orphan {
		// Only the text is replaced, because handlers and remedies act on the rest of the result.
		if failure := failureBesidesRole(srv); failure != nil {
			result.Reason = failure.Explanation().Reason
		}
	}
	return rawHealth{state: state, result: result}
}

// evaluate applies the server's rule to the states that stateOf gives its checks. It also returns the index of the
// check that is responsible for the resulting state, or noCheck.
func (srv *Server) evaluate(stateOf func(*monitor.Monitor) model.State) (model.State, int) {
	stateAt := func(i int) model.State { return stateOf(srv.checks[i]) }
	if srv.decl.Rule != nil {
		return srv.decl.Rule.Judge(stateAt)
	}
	return evaluateAll(len(srv.checks), stateAt)
}

// evaluateAll is the default rule, which requires all checks to be up. The state is down if any check is down, and
// otherwise unknown if any is unknown. It also returns the index of the first check with that state, or noCheck.
func evaluateAll(count int, stateAt func(i int) model.State) (model.State, int) {
	firstUnknown := noCheck
	for i := range count {
		state := stateAt(i)
		if state == model.StateDown {
			return model.StateDown, i
		}
		if state == model.StateUnknown && firstUnknown == noCheck {
			firstUnknown = i
		}
	}
	if firstUnknown != noCheck {
		return model.StateUnknown, firstUnknown
	}
	return model.StateUp, noCheck
}

// latestUpCheck returns the check that has run most recently among those that are up, or nil if none is up.
func (srv *Server) latestUpCheck() *monitor.Monitor {
	var latest *monitor.Monitor
	for _, m := range srv.checks {
		if m.State() != model.StateUp {
			continue
		}
		if latest == nil || m.At().After(latest.At()) {
			latest = m
		}
	}
	return latest
}

// Assume sets the initial state of the checks and of the Combiner. Those that already have a result are not affected.
func (srv *Server) Assume(state model.State, reason string) {
	for _, m := range srv.checks {
		m.Assume(state, reason)
	}
	if srv.combined != nil {
		srv.combined.assume(state, reason)
	}
}

// Answered reports whether every check has a result, and so does the Combiner if there is one. When the registry has
// just found the server healthy, earlier failures do not count as results.
func (srv *Server) Answered() bool {
	awaitsCombiner := srv.combined != nil && !srv.combined.hasResult
	return srv.allChecksHaveRun() && !awaitsCombiner && !srv.registry.hasJustPassed()
}

func (srv *Server) allChecksHaveRun() bool {
	for _, m := range srv.checks {
		if !m.Answered() {
			return false
		}
	}
	return true
}

// IsRising reports whether a check that is down has begun to pass, but not yet often enough to be up.
func (srv *Server) IsRising() bool {
	return slices.ContainsFunc(srv.checks, (*monitor.Monitor).IsRising)
}

// IsFalling reports whether a check that is up has begun to fail, but not yet often enough to be down.
func (srv *Server) IsFalling() bool {
	return slices.ContainsFunc(srv.checks, (*monitor.Monitor).IsFalling)
}

// IsPlain reports whether the server has checks and passes them, and whether nothing else affects its state.
func (srv *Server) IsPlain() bool {
	return len(srv.checks) > 0 && !srv.IsTroubled() && !srv.HasForce() && !srv.IsTakenOut()
}

// IsTroubled reports whether anything about the server may be worth reporting. It is false only if the server is up,
// is not suspect, doubted or forced, and has passed the last run of every check in time, and that of its Combiner.
func (srv *Server) IsTroubled() bool {
	if srv.State() != model.StateUp || srv.suspension != nil || srv.doubt != nil || srv.IsForced() {
		return true
	}
	if srv.combined != nil && srv.combined.result.Outcome != check.Pass {
		return true
	}
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool {
		last := m.Result()
		isLateAgent := last.NoReply && last.Contact == check.Accepted
		return last.Outcome != check.Pass || isLateAgent
	})
}
