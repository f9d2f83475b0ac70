package server

import (
	"cmp"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// A force is an operator's command that makes a server count as up. It overrules the state and leaves Server.health
// alone, so everything that the checks find out meanwhile is known when the force ends.
type force struct {
	// command is nil unless the server is forced.
	command *model.OverrideRecord

	// isDead is what [Server.IsDead] reported at the last update.
	isDead bool

	// waits is true while the command has no effect; see [Server.HasForce].
	waits bool

	// refusedProbes counts the probes that the clients' port has refused since it last accepted one.
	refusedProbes int32

	// wasOverruled is documented at [Server.WasOverruled].
	wasOverruled bool
}

// SetForce stores the command that makes the server count as up, or nil. The state follows at the next [Server.Update].
func (srv *Server) SetForce(command *model.OverrideRecord) {
	if command != nil {
		srv.ensureHistory().force.command = command
	} else if srv.history != nil {
		srv.history.force = force{wasOverruled: srv.WasOverruled()}
	}
}

// IsForced reports whether an operator makes the server count as up.
func (srv *Server) IsForced() bool {
	return srv.HasForce() && !srv.history.force.waits
}

// HasForce is like [Server.IsForced], but is also true while the force waits for the server to accept connections.
func (srv *Server) HasForce() bool { return srv.history != nil && srv.history.force.command != nil }

// mustForceWait reports whether the force has no effect for now. A dead server gets clients only if the operator has
// meant that very server, and it is still listed.
func (srv *Server) mustForceWait() bool {
	f := srv.history.force
	switch {
	case !srv.removed && !f.command.UnlessDead:
		return false
	case len(srv.checks) == 0, !srv.Answered():
		// After a restart or a reload, a server that has not served so far needs a result first.
		return f.isDead || srv.state != model.StateUp
	case srv.removed:
		return srv.IsDead()
	}
	return srv.RefusesClients()
}

// IsUpByForce reports whether the server is up only because it is forced. That is no evidence that it can take the
// clients of other servers.
func (srv *Server) IsUpByForce() bool { return srv.IsForced() && srv.health != model.StateUp }

// UnforcedHealth returns what [Server.Health] would be without a force.
func (srv *Server) UnforcedHealth() model.State { return srv.health }

// Responds is like [Server.StillResponds], but disregards a force. A wrong or late response may be due to a bad path,
// so a forced server counts only if fail_open could keep it too. Only fail_open = true says that such a server is good
// enough, so the result is false in any other scope.
func (srv *Server) Responds() bool {
	if srv.service.FailOpen != model.FailOpenAll {
		return false
	}
	if !srv.IsUpByForce() {
		return srv.stillResponds
	}
	return srv.obstacleToFailOpen(time.Now()) == reason.None
}

// WasOverruled reports whether the server is not healthy, and has its clients from a force. That outlasts the force
// until [Server.ForgetForce].
func (srv *Server) WasOverruled() bool { return srv.history != nil && srv.history.force.wasOverruled }

// ForgetForce is called when a decision has seen the server as it is now, so that it owes no new clients to a force that
// has ended. A drained server still has the old ones.
func (srv *Server) ForgetForce() {
	if srv.WasOverruled() && !srv.IsForced() && !srv.IsTakenOut() {
		srv.history.force.wasOverruled = false
	}
}

// updateForceEffect works out [Server.IsForced] and [Server.WasOverruled] from the new health.
func (srv *Server) updateForceEffect() {
	if srv.HasForce() {
		srv.history.force.waits = srv.mustForceWait()
	}
	if srv.IsForced() || srv.WasOverruled() {
		srv.history.force.wasOverruled = srv.health != model.StateUp
	}
}

// endDelays ends what would keep a forced server out although it passes its checks. A short force thus releases it.
func (srv *Server) endDelays() {
	srv.registry.endStart()
	if srv.recovery != nil {
		srv.recovery.heldUntil = time.Time{}
	}
}

// updateForce notes whether a forced server is dead, and puts the force in front of the reason for its health.
func (srv *Server) updateForce(now time.Time) {
	isDead := srv.IsDead()
	if srv.IsForced() && isDead && !srv.history.force.isDead {
		// Reports date an outage by this time.
		srv.since = now
	}
	srv.history.force.isDead = isDead

	// The last result alone would mislead while a check is rising or falling.
	otherwise := srv.reason
	if all := srv.reasonsOfHealth(now); len(all) > 0 {
		otherwise = all[0].Text
	}

	c := srv.history.force.command
	until := c.Expires().Local().Format(time.DateTime + " MST")
	format := "forced up by %s until %s (%s); otherwise %v"
	if !srv.IsForced() {
		format = "forced up by %s until %s (%s) once it accepts connections; now %v"
	}
	srv.reason = fmt.Sprintf(format, cmp.Or(c.By, "an operator"), until, cmp.Or(c.Why, "no reason given"), srv.health)
	if otherwise != "" {
		srv.reason += ": " + otherwise
	}
}
