package server

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// The reasons are worked out for the status and never stored, so they cost a server no memory and a decision no time.

// Reasons returns the rules that have given the server its state. It returns none for a server that is simply up.
func (srv *Server) Reasons(now time.Time) reason.List {
	switch {
	case srv.IsTakenOut():
		adminState := srv.AdminState()
		rule := ruleOfAdminState(adminState).With(srv.reason)
		if !adminState.Expires.IsZero() && !adminState.Owner.IsDerived() {
			rule.Until = "the command expires, or " + rule.Until
		}
		return reason.List{rule}
	case srv.HasForce():
		return reason.List{reason.Forced.With(srv.reason)}
	}
	return srv.reasonsOfHealth(now)
}

// reasonsOfHealth returns the rules that apply unless an admin state or a force overrules them.
func (srv *Server) reasonsOfHealth(now time.Time) (all reason.List) {
	raw := srv.currentRawHealth()
	switch {
	case srv.IsResuming(), srv.mustPass && raw.state == model.StateUp:
		all.Add(reason.Starting.With(srv.reason))
	case srv.health == model.StateDown && raw.state == model.StateUp:
		all.Add(reason.HeldDown.With(srv.reason))
	case raw.overruledBy != nil:
		all.Add(raw.overruledBy.With(srv.reason))
	case srv.health != model.StateUp:
		all.Add(withResult(srv.ruleOfResult(raw.result), srv.reason))
	case srv.suspension == nil: // A suspension names the failure itself.
		all = srv.reasonsWhileUp()
	}

	if srv.suspension != nil {
		all.Add(reason.Suspect.With(srv.suspension.Reason))
	}
	if raw.state == model.StateDown && srv.recovery.isHeldDown(now) {
		all.Add(reason.HeldDown.With("held down until " + srv.recovery.endOfHoldDown()))
	}
	if srv.service.FailOpen == model.FailOpenAll && srv.health == model.StateDown && !srv.HasOtherRole() {
		all.Add(srv.obstacleToFailOpen(now))
	}
	return all
}

// withResult adds the reason of a check's result to a rule. A check that has never run has none.
func withResult(rule reason.Reason, cause string) reason.Reason {
	if rule == reason.CheckBroken && cause == "" {
		cause = "not checked yet"
	}
	return rule.With(cause)
}

func ruleOfAdminState(adminState model.AdminState) reason.Reason {
	switch {
	case adminState.Owner.Kind() == model.OwnerWindow:
		return reason.Window
	case adminState.Owner.Kind() == model.OwnerClosure:
		return reason.Closed
	case adminState.Owner.Kind() == model.OwnerSource:
		return reason.ListedOut
	case adminState.Kind == model.AdminDrain:
		return reason.Drain
	}
	return reason.Maintenance
}

// ruleOfResult returns the rule by which the server's own checks keep it from being up, given the responsible result.
func (srv *Server) ruleOfResult(result check.Result) reason.Reason {
	switch {
	case result.Outcome == check.Unknown:
		return reason.CheckBroken
	case result.Outcome != check.Fail:
		return reason.Rising
	case srv.roleReason == model.OtherRole:
		return reason.OtherRole
	case srv.roleReason == model.NoPrimary:
		return reason.NoPrimary
	case srv.doubt != nil:
		return reason.NotNeeded
	}
	return reason.CheckFailed
}

// reasonsWhileUp explains the results that are no plain pass, although the server's checks have it up.
func (srv *Server) reasonsWhileUp() (all reason.List) {
	c := srv.combined
	for _, m := range srv.checks {
		switch rule := ruleWhileUp(m); {
		case c != nil && lacksReport(m):
			all.Add(reason.CheckBroken.With(describeMissingReport(m)))
		case rule != reason.None:
			all.Add(withResult(rule, m.Result().Reason))
		}
	}
	switch {
	case c == nil || !c.hasResult:
	case c.result.Outcome == check.Degraded:
		all.Add(reason.Degraded.With(c.result.Reason))
	case c.result.Outcome == check.Unknown:
		all.Add(reason.CheckBroken.With(c.result.Reason))
	}
	return all
}

func ruleWhileUp(m *monitor.Monitor) reason.Reason {
	switch outcome := m.Result().Outcome; {
	case outcome == check.Pass:
		return reason.None
	case outcome == check.Degraded:
		return reason.Degraded
	case outcome == check.Unknown:
		return reason.CheckBroken
	case m.State() == model.StateDown:
		return reason.Outweighed
	}
	return m.WhyNotDown()
}
