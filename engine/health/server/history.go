package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// A server remembers when it was added or resumed, and when it failed and returned. That tells one that is still starting
// from one that is broken.

// history is what a server remembers of its past. Automatic repairs (remedies) and rolling deployments read it instead
// of relying on events, which they could miss during a reload or a restart. The fields without a comment are
// documented at their counterparts in [model.ServerView].
type history struct {
	// startup is shared with views and saved states, so it is replaced and never modified.
	startup *model.Startup

	returned time.Time
	downtime schedule.Stopwatch

	// unconfirmed is true only while startup is set.
	unconfirmed bool

	wasStandby bool
	promoted   time.Time

	// force is here because few servers have one, and a field of its own would make every Server larger.
	force force

	// impairment has been as it is since impairedSince.
	impairment    impairment
	impairedSince time.Time

	// overload is documented at [Server.overload].
	overload *overload

	// failsAloneSince is [model.SavedServer.FailsAloneSince].
	failsAloneSince time.Time

	// isSameRun is true if, at the last update, a check passed in the run in which it had found the server a standby.
	isSameRun bool

	// wasOut is true if the server has been new, failed, drained or in maintenance since it was last healthy.
	wasOut bool

	// passesAgain is true if the latest checks had passed at the last update; see [Server.isRecovering].
	passesAgain bool

	// isJoining is [model.ServerView.Joining] as of the last update. It is true only while startup is set.
	isJoining bool
}

// An impairment is what displays say of a server in place of "up".
type impairment struct{ isDegraded, isUnchecked, isWeightless bool }

// updateImpairment dates each change of the impairment, because the state stays up meanwhile.
func (srv *Server) updateImpairment(now time.Time) {
	var current impairment
	if srv.state == model.StateUp {
		current = impairment{srv.hasOutcome(check.Degraded), srv.hasOutcome(check.Unknown), srv.effectiveWeight == 0}
	}
	if srv.history == nil && current == (impairment{}) {
		return
	}
	if h := srv.ensureHistory(); current != h.impairment {
		h.impairment, h.impairedSince = current, now
	}
}

// hasOutcome reports whether the last run of a check or of the Combiner had an outcome.
func (srv *Server) hasOutcome(outcome check.Outcome) bool {
	if c := srv.combined; c != nil && c.hasResult && c.result.Outcome == outcome {
		return true
	}
	return slices.ContainsFunc(srv.checks, func(m *monitor.Monitor) bool { return !m.At().IsZero() && m.Result().Outcome == outcome })
}

// ensureHistory returns the server's history, allocating it on first use.
func (srv *Server) ensureHistory() *history {
	if srv.history == nil {
		srv.history = &history{}
	}
	return srv.history
}

// BeginStartup records that the server has just been added; see [model.Startup].
func (srv *Server) BeginStartup(now time.Time) {
	const noGrace = 0
	srv.ensureHistory().beginStartup(now, noGrace)
}

// beginStartup begins a new startup, during which whoever resumed the server waits up to grace for it to become
// healthy. It never shortens a wait that began earlier.
func (h *history) beginStartup(now time.Time, grace time.Duration) {
	startup := &model.Startup{Since: now}
	if h.startup != nil {
		startup.Awaited = h.startup.Awaited
	}
	if grace > 0 {
		startup.Awaited = schedule.Latest(startup.Awaited, now.Add(grace))
	}

	h.startup = startup
	h.unconfirmed = true
	h.wasOut = true
}

// recordAdminStateChange updates the history just before next replaces the admin state in effect.
func (srv *Server) recordAdminStateChange(next model.AdminState, now time.Time) {
	// A server may have been restarted while it was taken out, so the end of an admin state begins a startup. The admin state
	// of a remedy (an automatic repair) is an exception, because a remedy has its own delay between two attempts.
	current := srv.AdminState()
	adminStateEnds := srv.IsTakenOut() && current.Owner != next.Owner
	if adminStateEnds && current.Owner != model.OwnerRemedy {
		srv.ensureHistory().beginStartup(now, graceAfter(current, now))
	}
}

// graceAfter returns how long a server may take to start when an admin state ends. The drain of an interrupted roll has
// used up its grace when it expires, so a server that is still dead is then reported and repaired like any other.
func graceAfter(m model.AdminState, now time.Time) time.Duration {
	hasExpired := !m.Expires.IsZero() && !now.Before(m.Expires)
	if hasExpired && m.RollStopped != "" {
		return 0
	}
	return m.Grace
}

// updateHistory records when the server returns to health, and ends its startup once fresh results confirm that. It
// reports whether the server has just stopped being unconfirmed; see [Server.IsUnconfirmed].
func (srv *Server) updateHistory(now time.Time) (justConfirmed bool) {
	// A standby has not failed. A failure that only the registry has seen so far does not count yet either, because the
	// server's own checks may still find that it has become a standby.
	hasFailed := srv.failed && !srv.HasOtherRole() && !srv.registry.hasJustFailed()
	isOut := srv.IsTakenOut() || hasFailed
	if !isOut && srv.history == nil {
		return false
	}

	h := srv.ensureHistory()
	h.downtime.Set(hasFailed && srv.State() == model.StateDown, now)
	justConfirmed = h.unconfirmed && srv.checksAgreeSince(h.startup.Since)
	if justConfirmed {
		h.unconfirmed = false
	}

	isHealthy := srv.State() == model.StateUp || srv.HasOtherRole()
	switch {
	case isOut:
		h.wasOut = true
	case isHealthy:
		h.recordHealthy(now)
	}
	if h.startup != nil {
		// Each update repeats this, because a reload or a restart may have replaced the checks.
		srv.AwaitHealth(h.startup.Awaited, now)
	}
	return justConfirmed
}

// recordHealthy records that the server is up, or is a healthy standby.
func (h *history) recordHealthy(now time.Time) {
	if h.wasOut {
		h.returned = now
		h.wasOut = false
	}
	if !h.unconfirmed {
		h.startup = nil
	}
}

// IsUnconfirmed reports whether the server was added or resumed, and one of its checks has yet to confirm its state
// with a run since then.
func (srv *Server) IsUnconfirmed() bool { return srv.history != nil && srv.history.unconfirmed }

// restoreHistory replaces the history with the saved one. A saved startup has to be confirmed again.
func (srv *Server) restoreHistory(saved *model.SavedServer) {
	restored := history{
		startup:     saved.Startup,
		returned:    saved.Returned,
		unconfirmed: saved.Startup != nil,
		wasStandby:  saved.WasStandby,
		promoted:    saved.Promoted,

		failsAloneSince: saved.FailsAloneSince,
	}
	if srv.history != nil {
		// It comes from the store of commands.
		restored.force = srv.history.force
	}
	restored.force.wasOverruled = saved.Overruled
	srv.history = nil
	if restored != (history{}) {
		srv.history = new(restored)
	}
}

// A server that was just added or resumed may fail its checks only because it is still starting. Policies can tell it
// from a broken one by [model.ServerView.Joining]. That ends after a time, because the server may never come up.

// joiningTime is how long a server may take to start, unless a roll waits longer. Notifiers and remedies have the same
// default.
const joiningTime = time.Minute

// IsLateToJoin reports whether [Server.Update] must be called, because a joining server has used up its time to start.
func (srv *Server) IsLateToJoin(now time.Time) bool {
	return srv.isJoining() && !hasTimeToStart(srv.history.startup, now)
}

func (srv *Server) isJoining() bool { return srv.history != nil && srv.history.isJoining }

func (srv *Server) updateJoining(now time.Time) {
	h := srv.history
	if h == nil {
		return
	}
	isOut := srv.State() == model.StateDown || srv.State() == model.StateUnknown
	h.isJoining = isOut && h.startup != nil && hasTimeToStart(h.startup, now)
}

func hasTimeToStart(s *model.Startup, now time.Time) bool {
	// The clock may have been set back since the startup was saved, which must not prolong it by as much.
	age := now.Sub(s.Since).Abs()
	return age < joiningTime || now.Before(s.Awaited)
}
