package server

import (
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// [Server.Update] computes the state anew from all of its inputs, in a fixed order: the raw health from the checks and
// the registry, then the health, then the state, and last the weight.

// Change reports what a call of [Server.Update] has changed.
type Change struct {
	// Any is true if the policy has to decide again, above all because the state, health, role or weight has changed.
	Any bool

	// Turned is true if the state has changed. Old is the state before the update, whether it has changed or not.
	Turned bool
	Old    model.State

	// ChangedRole is true if the server stays down, but has become or ceased to be a standby or a replica without a
	// primary; see [model.DownReason].
	ChangedRole bool

	// Reweighting says why the weight of a server that stays up has changed.
	Reweighting reason.WeightCause
}

// A snapshot holds the values from before an update that [Server.Update] compares with the new ones.
type snapshot struct {
	state           model.State
	health          model.State
	since           time.Time
	failed          bool
	hasWorked       bool
	roleReason      model.DownReason
	wasStandby      bool
	wasPromoted     bool
	canFinish       bool
	response        response
	doubt           model.Doubt
	effectiveWeight int
	isZeroed        bool
	isStarting      bool
	isJoining       bool
	fullWeight      int
}

func (srv *Server) snapshot() snapshot {
	return snapshot{
		state:           srv.state,
		health:          srv.health,
		since:           srv.since,
		failed:          srv.failed,
		hasWorked:       srv.hasWorked,
		roleReason:      srv.roleReason,
		wasStandby:      srv.WasStandby(),
		wasPromoted:     srv.WasPromoted(),
		canFinish:       srv.CanFinish(),
		response:        srv.response(),
		doubt:           srv.Doubt(),
		effectiveWeight: srv.effectiveWeight,
		isZeroed:        srv.isZeroed,
		isStarting:      srv.registry.isStarting(),
		isJoining:       srv.isJoining(),
		fullWeight:      srv.fullWeight(),
	}
}

// Update recomputes the server's state and weight. Call it whenever one of their inputs has changed. The argument adminState
// is the drain or maintenance that is in effect from now on, or the zero AdminState if there is none.
func (srv *Server) Update(adminState model.AdminState, now time.Time) Change {
	before := srv.snapshot()
	hadFailed := srv.Failed()

	if srv.HasForce() {
		srv.endDelays()
	}
	srv.updateHealth(now)
	srv.updateForceEffect()
	srv.updateState(adminState, now)
	srv.updateRoleReason()
	srv.updateWasStandby()
	srv.updateOverload(now)
	srv.updateOwnFault()
	srv.updatePort(before.health)
	srv.updateResponse(before.state, now)
	srv.recordRepair(before)
	justConfirmed := srv.updateHistory(now)
	srv.updateJoining(now)

	stateChanged := srv.state != before.state
	if stateChanged {
		srv.startRecovery(before, now)
	}
	srv.updateWeight(now)
	srv.DropView()

	// When a standby fails, its outage begins now, and not when it went down because of its role.
	staysDown := !stateChanged && srv.state == model.StateDown && srv.health == model.StateDown
	roleChanged := srv.roleReason != before.roleReason
	if staysDown && roleChanged && !srv.HasOtherRole() {
		srv.since = now
	}

	healthChanged := srv.health != before.health || srv.CanFinish() != before.canFinish || srv.Doubt() != before.doubt
	forcedFailureChanged := srv.IsForced() && srv.Failed() != hadFailed
	// During a hold-down the health hides a new failure, which only a decision can record as the server's own fault.
	failsAgain := before.hasWorked && !srv.hasWorked
	healthChanged = healthChanged || forcedFailureChanged || failsAgain
	responseChanged := srv.response() != before.response
	standbyChanged := roleChanged || srv.WasStandby() != before.wasStandby || srv.WasPromoted() != before.wasPromoted
	weightChanged := srv.effectiveWeight != before.effectiveWeight || srv.fullWeight() != before.fullWeight
	weightChanged = weightChanged || srv.isZeroed != before.isZeroed

	// The policy may have named the server a standby on the basis of old results, so it must also see the new ones.
	confirmedDown := justConfirmed && srv.state == model.StateDown
	startupChanged := confirmedDown || srv.isJoining() != before.isJoining

	change := Change{
		Any:         stateChanged || healthChanged || responseChanged || standbyChanged || weightChanged || startupChanged,
		Turned:      stateChanged,
		Old:         before.state,
		ChangedRole: staysDown && roleChanged,
		Reweighting: srv.reweighting(before),
	}
	if srv.isRelisted {
		srv.isRelisted = false
		return Change{Any: true, Turned: srv.State() != model.StateUnknown, Old: model.StateUnknown}
	}
	return change
}

// updateHealth computes the health and its reason from the checks, the registry and the hold-down.
func (srv *Server) updateHealth(now time.Time) {
	own := srv.checkedHealth()
	srv.endRegistryWaits(own, now)
	srv.updateDoubt(own, now)
	srv.updatePromotion(own, now)
	current := srv.applyDoubt(srv.applyRegistry(own))
	srv.health = current.state
	srv.reason = current.result.Reason

	if srv.health == model.StateUp && srv.mustPass {
		srv.requirePass()
	}
	if srv.health == model.StateUp && srv.recovery.isHeldDown(now) {
		srv.health = model.StateDown
		srv.reason = srv.recovery.holdDownReason()
	}

	// The flag stays set for as long as the server is down, even if its latest results are passes.
	hasFailure := srv.failed || current.result.Outcome == check.Fail
	srv.failed = srv.health == model.StateDown && hasFailure
	srv.compareWithRegistry(own.state)
}

// requirePass implements [Server.AwaitPass] for a server whose raw health is up. While that raw health rests only on the
// initial state of the checks, it makes the health unknown.
func (srv *Server) requirePass() {
	var anyTime time.Time
	if srv.isUpSince(anyTime) {
		srv.mustPass = false
		return
	}
	srv.health = model.StateUnknown
	if !srv.service.Spec.IsMonitor() {
		srv.reason = "out of rotation when LuaVS started; its checks have to pass first"
	}
}

// updateState stores the admin state that is now in effect, and computes the state from that admin state and the
// health.
func (srv *Server) updateState(adminState model.AdminState, now time.Time) {
	// The first two calls compare the new admin state with the old one, so they must precede SetAdminState.
	srv.updateResuming(adminState, now)
	srv.recordAdminStateChange(adminState, now)
	srv.SetAdminState(adminState)

	state := adminState.State(srv.Health())
	switch {
	case srv.IsTakenOut():
		srv.reason = adminState.Reason(srv.health, srv.reason)
	case srv.HasForce():
		srv.updateForce(now)
	case srv.IsResuming():
		// Keep draining or maintenance, so that the next change is reported as one from that state.
		state = srv.state
		srv.reason = "resumed; its checks have to pass first"
	}

	isFirstUpdate := srv.since.IsZero()
	if state != srv.state || isFirstUpdate {
		srv.state = state
		srv.since = now
		srv.passedOver = false
	}
}

// State returns the state that policies and operators see. It is draining or maintenance while the server has an admin
// state, unknown while it is resuming, and otherwise the same as its health.
func (srv *Server) State() model.State {
	if srv.IsResuming() {
		return model.StateUnknown
	}
	return srv.state
}

// Health returns the state according to the server's checks, its registry and its hold-down, regardless of any admin
// state. For a forced server it returns up, which is what the rotation has to assume; its view has the real health.
func (srv *Server) Health() model.State {
	if srv.IsForced() {
		return model.StateUp
	}
	return srv.health
}

// Reason explains the server's state to a person.
func (srv *Server) Reason() string { return srv.reason }

// Failed reports whether the server is down because a check has failed, as opposed to having started as down.
// A forced server has failed only if it is dead.
func (srv *Server) Failed() bool {
	if srv.IsForced() {
		return srv.history.force.isDead
	}
	return srv.failed
}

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
		return last.Outcome != check.Pass || last.IsLateAgent()
	})
}
