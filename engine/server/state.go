package server

import (
	"slices"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/internal/marks"
	"luavs/engine/model"
	"luavs/engine/monitor"
)

// Change is what an update has changed.
type Change struct {
	Any    bool         // its state, health, role or weight changed
	Turned bool         // its state changed
	Old    health.State // before the update

	ChangedRole bool // it stays down, but for another [model.DownReason]
}

// Update updates state and weight after a change of the checks or the mark. The zero Mark is none.
func (srv *Server) Update(mark model.Mark, now time.Time) Change {
	from, since, checked := transition{old: srv.state, failed: srv.failed}, srv.since, srv.health
	onlyRegistry := srv.FailsOnlyInRegistry()
	turned := srv.updateState(mark, now) && srv.state != from.old
	changedRole := srv.updateRole()
	changedWasStandby := srv.updateWasStandby()
	staysDown := !turned && srv.state == health.StateDown && srv.health == health.StateDown
	if staysDown && changedRole && !srv.HasOtherRole() { // its time as a standby is no part of the outage
		srv.since = now
	}
	confirmedDown := srv.updatePast(now) && srv.state == health.StateDown // the policy may have named it a standby by old results
	if turned {
		from.lasted = now.Sub(since)
		srv.startRecovery(from, now)
	}
	reweighted := srv.updateWeight(now)
	changedHealth := srv.health != checked || srv.FailsOnlyInRegistry() != onlyRegistry
	return Change{
		Any:    reweighted || turned || changedRole || changedWasStandby || confirmedDown || changedHealth,
		Turned: turned, Old: from.old, ChangedRole: staysDown && changedRole,
	}
}

// updateState is the part of Update for the state. It reports whether a new state begins.
func (srv *Server) updateState(mark model.Mark, now time.Time) bool {
	own, result := srv.ownVerdict()
	srv.updateRegistry(own, result, now)
	checked, result := srv.withRegistry(own, result)
	srv.health, srv.reason = checked, result.Reason
	if srv.unproven && checked == health.StateUp {
		srv.requirePass()
	}
	if srv.health == health.StateUp && srv.recovery.isHeldDown(now) {
		srv.health, srv.reason = health.StateDown, srv.recovery.reason(srv.reason)
	}
	srv.failed = srv.health == health.StateDown && (srv.failed || result.Outcome == checks.Fail)
	srv.compareWithRegistry(own)
	srv.view = nil
	state := mark.State(srv.health)
	srv.updateResumed(mark, now)
	srv.noteMarkChange(mark, now)
	srv.SetMark(mark)
	switch {
	case mark.Kind != "":
		srv.reason = mark.Reason(srv.health, srv.reason)
	case srv.IsResuming():
		state, srv.reason = srv.state, "resumed; its checks have to pass first"
	}
	if state == srv.state && !srv.since.IsZero() {
		return false
	}
	srv.state, srv.since, srv.passedOver = state, now, false
	return true
}

// State returns its state: that of its mark, or else its health; unknown while it is resuming.
func (srv *Server) State() health.State {
	if srv.IsResuming() {
		return health.StateUnknown
	}
	return srv.state
}

// Health returns its state by its checks, its registry and its hold-down.
func (srv *Server) Health() health.State { return srv.health }

// Reason returns why it has its state.
func (srv *Server) Reason() string { return srv.reason }

// Failed reports whether it is down because a check has failed, and not only because it starts as
// down.
func (srv *Server) Failed() bool { return srv.failed }

// PassedOver reports whether it was up already when the process started, and not in rotation.
func (srv *Server) PassedOver() bool { return srv.passedOver }

// marking has the marks of a server. Most servers have none, and pay only for a pointer.
type marking struct {
	inEffect model.Mark
	others   []model.Mark
}

// SetOtherMarks records the marks that are not in effect, for views and the saved state. Call it after
// Update or SetMark, which forget them.
func (srv *Server) SetOtherMarks(others []model.Mark) {
	if srv.mark != nil {
		srv.mark.others = others
	}
}

// Mark returns its mark, or the zero Mark.
func (srv *Server) Mark() model.Mark {
	if srv.mark == nil {
		return model.Mark{}
	}
	return srv.mark.inEffect
}

// MarkOf returns the mark of an owner, which need not be in effect, or the zero Mark.
func (srv *Server) MarkOf(owner model.Owner) model.Mark {
	if srv.mark == nil {
		return model.Mark{}
	}
	return append(marks.Set{srv.mark.inEffect}, srv.mark.others...).Of(owner)
}

// IsMarked reports whether it has a mark.
func (srv *Server) IsMarked() bool { return srv.mark != nil }

// SetMark replaces its mark; the zero Mark removes it. Its state follows with the next update.
func (srv *Server) SetMark(m model.Mark) {
	srv.mark, srv.view = nil, nil
	if m.Kind != "" {
		srv.mark = &marking{inEffect: m}
	}
}

// Result returns the result that decides its health.
func (srv *Server) Result() checks.Result {
	_, result := srv.verdict()
	return result
}

// verdict returns the state by the checks and the registry, and the result that decides it.
func (srv *Server) verdict() (health.State, checks.Result) { return srv.withRegistry(srv.ownVerdict()) }

// ownVerdict is verdict without the registry.
func (srv *Server) ownVerdict() (health.State, checks.Result) {
	switch {
	case len(srv.checks) == 0:
		return health.StateUp, checks.Result{Outcome: checks.Pass, Reason: "has no checks"}
	case srv.combined != nil:
		return srv.combined.state, srv.combined.result
	}
	state, which := srv.judge((*monitor.Monitor).State)
	if which < 0 {
		return state, srv.latest().Result()
	}
	return state, srv.checks[which].Result()
}

// judge returns the state by the states of the checks, and which of them decided, or -1.
func (srv *Server) judge(stateOf func(*monitor.Monitor) health.State) (health.State, int) {
	byPlace := func(i int) health.State { return stateOf(srv.checks[i]) }
	if srv.decl.Rule != nil {
		return srv.decl.Rule.Judge(byPlace)
	}
	return evaluateAll(len(srv.checks), byPlace)
}

// evaluateAll is the rule of a server that declares none: down if any check is down, else
// unknown if any is unknown, else up. It returns which check decided, or -1 for up.
func evaluateAll(checks int, stateOf func(i int) health.State) (health.State, int) {
	state, which := health.StateUp, -1
	for i := range checks {
		switch checked := stateOf(i); {
		case checked == health.StateDown:
			return health.StateDown, i
		case checked == health.StateUnknown && state == health.StateUp:
			state, which = health.StateUnknown, i
		}
	}
	return state, which
}

// latest returns the monitor with the latest result, of those that are up.
func (srv *Server) latest() *monitor.Monitor {
	var latest *monitor.Monitor
	for _, m := range srv.checks {
		if m.State() == health.StateUp && (latest == nil || m.At().After(latest.At())) {
			latest = m
		}
	}
	return latest
}

// IsRising reports whether a check that is down has passed, but not yet often enough to be up.
func (srv *Server) IsRising() bool {
	return slices.ContainsFunc(srv.checks, (*monitor.Monitor).IsRising)
}

// Answered reports whether each check has a result, and the Combiner if there is one. Failures from before its
// registry found it healthy do not count.
func (srv *Server) Answered() bool {
	return srv.allChecked() && (srv.combined == nil || srv.combined.answered) && !srv.registry.hasJustPassed()
}

func (srv *Server) allChecked() bool {
	for _, m := range srv.checks {
		if !m.Answered() {
			return false
		}
	}
	return true
}

// Assume sets the state from which checks without a result start.
func (srv *Server) Assume(state health.State, reason string) {
	for _, m := range srv.checks {
		m.Assume(state, reason)
	}
	if c := srv.combined; c != nil && !c.answered {
		c.state, c.result.Reason = state, reason
	}
}

// IsFalling reports whether a check that is still up has failed its last run.
func (srv *Server) IsFalling() bool {
	return slices.ContainsFunc(srv.checks, (*monitor.Monitor).IsFalling)
}

// IsTroubled reports whether the server is anything but up and passing all its checks.
func (srv *Server) IsTroubled() bool {
	if srv.State() != health.StateUp || srv.suspension != nil || srv.combined != nil && srv.combined.result.Outcome != checks.Pass {
		return true
	}
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool { return m.Result().Outcome != checks.Pass })
}
