package server

import (
	"cmp"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// maxSavedText is the most bytes that are saved of a string. Reasons can quote a server's response, and must not make
// the state file grow without bound.
const maxSavedText = 512

// Truncate returns as much of text as is saved.
func Truncate(text string) string { return textfmt.Cut(text, maxSavedText) }

// Saved returns the state of the server that must survive a restart. To avoid an allocation, the result reuses
// the memory of the slice spare if that is large enough.
func (srv *Server) Saved(spare []model.SavedCheck) model.SavedServer {
	saved := model.SavedServer{
		Addr:     srv.Addr(),
		State:    srv.state,
		Health:   srv.health,
		Since:    srv.since,
		Reason:   Truncate(srv.reason),
		Failed:   srv.failed,
		Full:     srv.isFull,
		Busy:     srv.IsBusy(),
		Port:     srv.port,
		Weight:   srv.Weight(),
		Declared: srv.decl.Destination.Weight,
		Drain:    srv.decl.Drain,
		Checks:   slices.Grow(spare[:0], len(srv.checks)),
	}
	for _, m := range srv.checks {
		check := m.Saved()
		check.Reason = Truncate(check.Reason)
		check.Memory = Truncate(check.Memory)
		saved.Checks = append(saved.Checks, check)
	}

	if srv.removed {
		tags := cmp.Or(srv.decl.Tags, srv.service.DeclaredTags[saved.Addr])
		member := model.DynamicServer{Addr: saved.Addr, Name: srv.Name(), Weight: saved.Declared, Tags: tags}
		saved.Removed = &model.Added{Origin: srv.Origin(), DynamicServer: member}
	}
	if srv.combined != nil {
		saved.Combined = srv.combined.saved()
	}
	if srv.marks != nil {
		saved.AdminState = new(srv.marks.inEffect)
		saved.OtherAdminStates = srv.marks.others
	}
	if h := srv.history; h != nil {
		saved.Startup = h.startup
		saved.Returned = h.returned
		saved.WasStandby = h.wasStandby
		saved.Promoted = h.promoted
		saved.FailsAloneSince = h.failsAloneSince
		saved.Overruled = h.force.wasOverruled
	}
	if r := srv.recovery; r != nil {
		saved.Flaps = r.flaps
		saved.Held = r.heldFor
		saved.HeldUntil = r.heldUntil
		saved.RampSince = r.slowStartSince
		saved.Cold = r.isCold
	}
	return saved
}

func (c *combinerState) saved() *model.SavedCheck {
	result := c.resultToSave()
	return &model.SavedCheck{
		State:   c.state,
		Advice:  c.advice,
		Reason:  Truncate(result.Reason),
		Cause:   result.Cause,
		Standby: result.Standby,
		Orphan:  result.Orphan,
		Busy:    result.Busy,
	}
}

// Former returns a server that the kernel still has after a restart, but that no longer belongs to its service. The
// result has only what is needed to remove it properly: its health and its drain time. It is nil if saved is nil.
func Former(service *model.Service, d ipvs.Destination, saved *model.SavedServer) *Server {
	if saved == nil {
		return nil
	}
	srv := &Server{
		service: service,
		decl:    &model.Server{Destination: d, Drain: saved.Drain},
		weight:  int32(d.Weight),
		health:  saved.Health,
	}
	if saved.Overruled {
		// It has served clients in spite of its health, and no check will tell whether it still does.
		srv.health = model.StateUnknown
	}
	return srv
}

// WasInRotation is the reason that is shown for a server that is up only because it was in the kernel's table when
// the process started.
const WasInRotation = "in rotation when LuaVS started"

// Restore gives the server its initial health after a restart, from its saved state and from the kernel's table. The
// saved state may be nil.
//
// The argument inRotation says whether the kernel sends the server clients, which is evidence that it is up. That does
// not hold if postponed is true, which means that [model.Service.MaxChange] had only delayed its removal.
func (srv *Server) Restore(saved *model.SavedServer, inRotation, postponed bool) {
	switch chooseHealthSource(saved, inRotation && !postponed) {
	case fromKernel:
		srv.Assume(model.StateUp, WasInRotation)
	case fromSaved:
		srv.restoreHealth(saved)
		srv.passedOver = srv.health == model.StateUp && !inRotation
		srv.restoreResponse(saved, inRotation)
	case fromNothing:
		// A server with saved state that is out of rotation may have failed just before the restart, so it must pass
		// its checks first. A new server may start in the initial state that its checks declare.
		srv.mustPass = saved != nil
	}
}

// A healthSource says where the health of a server comes from when the process starts.
type healthSource uint8

const (
	// fromNothing leaves the health to the first results of the checks.
	fromNothing healthSource = iota

	// fromKernel starts the server as up, because it is in rotation.
	fromKernel

	// fromSaved continues with the saved health.
	fromSaved
)

// chooseHealthSource compares the saved state of a server with the kernel's table. The process may have died after
// changing the table but before saving, so where the two contradict each other, the table is newer.
//
//	saved health   selected by the last decision   in rotation   source
//	none           -                               yes           kernel
//	none           -                               no            nothing
//	up             either                          yes           saved
//	up             yes                             no            nothing, because it has been taken out since
//	up             no                              no            saved
//	down           yes                             yes           saved
//	down           no                              yes           kernel, because it has come up since, unless by force
//	down           either                          no            saved
func chooseHealthSource(saved *model.SavedServer, inRotation bool) healthSource {
	if saved == nil || saved.Health == model.StateUnknown {
		if inRotation {
			return fromKernel
		}
		return fromNothing
	}

	// A forced server enters the rotation without coming up.
	wasForced := saved.State == model.StateUp
	cameUpSince := saved.Health == model.StateDown && !saved.Serves && inRotation && !wasForced
	if cameUpSince {
		return fromKernel
	}
	wasTakenOutSince := saved.Health == model.StateUp && saved.Serves && !inRotation
	if wasTakenOutSince {
		return fromNothing
	}
	return fromSaved
}

// restoreHealth continues with the saved health of the server, its checks and its Combiner.
func (srv *Server) restoreHealth(saved *model.SavedServer) {
	srv.state = saved.State
	srv.health = saved.Health
	srv.since = saved.Since
	srv.reason = saved.Reason
	srv.failed = saved.Failed

	// The server's drain or maintenance may have ended while the process was down. It must then pass its checks before it
	// returns. The zero time accepts any pass in this process, and Update clears it if the admin state is still there.
	if saved.State.IsTakenOut() {
		srv.resumedAt = &time.Time{}
	}

	// A check that was not saved starts from the server's health. During a hold-down it starts as up, because the
	// hold-down keeps the server down anyway.
	initial := saved.Health
	if saved.HeldUntil.After(time.Now()) {
		initial = model.StateUp
	}
	for i, m := range srv.checks {
		m.Restore(srv.checkToRestore(i, saved), initial, saved.Reason)
	}

	if srv.combined != nil {
		srv.combined.restore(saved)
	}
}

// savedCheck returns the saved checks among which the check at index i looks for its ID. Checks that differ only in
// their timing have the same ID, so the one at its own position has priority.
func (srv *Server) savedCheck(i int, saved *model.SavedServer) []model.SavedCheck {
	isAtSamePosition := i < len(saved.Checks) && saved.Checks[i].ID == srv.checks[i].SavedID()
	if isAtSamePosition {
		return saved.Checks[i : i+1]
	}
	return saved.Checks
}

// checkToRestore is like [Server.savedCheck], but makes a report count as new, for a Combiner that looks at its age. No
// report could arrive while the process was down, and the saved time may be that of a much earlier one. A server that
// was down keeps the saved time, because the age of its report may be what keeps it out.
func (srv *Server) checkToRestore(i int, saved *model.SavedServer) []model.SavedCheck {
	kept := srv.savedCheck(i, saved)
	if saved.Health == model.StateDown || !isPassive(srv.checks[i]) {
		return kept
	}
	return withRenewedReports(kept, time.Now())
}

// restore continues with the saved state, unless the Combiner already has a newer one. If the server had no Combiner
// when it was saved, the state starts from its health.
func (c *combinerState) restore(saved *model.SavedServer) {
	if c.hasResult {
		return
	}
	if saved.Combined == nil {
		c.assume(saved.Health, saved.Reason)
		return
	}
	c.state = saved.Combined.State
	c.advice = saved.Combined.Advice
	c.result = saved.Combined.Result()
}

// AwaitPass keeps the server from being up until its checks have actually passed, whatever their initial state. It is
// for a server that is out of rotation in a table that another program has managed, which may have found it dead.
// The checks cannot simply start as down, because they may be shared with a server that is in rotation elsewhere.
func (srv *Server) AwaitPass() { srv.mustPass = true }

// RestoreSuspended replaces [Server.Restore] after a cold start, when checks normally begin without a state. A check
// that a [model.Gate] suspends would then count as up without having run. If the server was saved as down, such a
// check therefore continues from its saved state. So does the check of an agent that has taken the server out, because
// the agent need not repeat that, and a report that has not expired, because a Combiner cannot be called without it.
func (srv *Server) RestoreSuspended(saved *model.SavedServer, now time.Time) {
	if saved == nil {
		return
	}
	for i, m := range srv.checks {
		kept := srv.savedCheck(i, saved)
		isSuspendedDown := saved.Health == model.StateDown && m.IsSuspended(now)
		hasNeededReport := srv.combined != nil && hasCurrentReport(kept, m.SavedID(), srv.decl.Checks[i].ReportTimeout(), now)
		if isSuspendedDown || hasNeededReport || agentKeepsOut(kept, m.SavedID()) {
			m.Restore(srv.checkToRestore(i, saved), saved.Health, saved.Reason)
		}
	}
}

// RestoreMonitored keeps a restart from raising or ending the alert of a server that is only monitored. It does not
// restore the server's health: handlers rely on a first event up or down, and policies on a result behind it.
func (srv *Server) RestoreMonitored(saved *model.SavedServer, now time.Time) {
	if saved == nil {
		return
	}
	startsAsUp := srv.checkedHealth().state == model.StateUp
	for i, m := range srv.checks {
		kept := srv.savedCheck(i, saved)
		if saved.Health != model.StateUp {
			m.DropInitialUp(kept)
		}
		if saved.Health == model.StateDown {
			continue
		}
		isRestored := m.RestoreDelay(kept, now)
		if isRestored && !startsAsUp {
			srv.AwaitPass()
		}
	}
}

// agentKeepsOut reports whether the saved check with an ID remembers a response that gives its server no clients.
func agentKeepsOut(saved []model.SavedCheck, id string) bool {
	for _, c := range saved {
		if c.ID == id && c.Memory != "" {
			isDrained := c.Advice.Kind != check.NoAdvice && c.Advice.Value == 0
			return c.State == model.StateDown || isDrained
		}
	}
	return false
}

// RestoreSettings restores everything that does not depend on the kernel's table: the server's history, its hold-down
// and slow start, whether it is full, and a weight that a command has set. It does nothing if saved is nil.
func (srv *Server) RestoreSettings(saved *model.SavedServer, now time.Time) {
	if saved == nil {
		return
	}
	srv.isFull = saved.Full
	srv.hasWorked = saved.Full
	srv.restoreHistory(saved)
	for i, m := range srv.checks {
		check := srv.savedCheck(i, saved)
		m.RestoreStandbyRun(check)
		m.RestoreVerdict(check)
	}
	srv.restoreRegistryWait(saved, now)
	srv.restoreRecovery(saved, now)

	// If the policy now declares another weight, that edit is newer than the command.
	if saved.Declared == srv.decl.Destination.Weight {
		srv.weight = int32(saved.Weight)
	}
}

// restoreRecovery continues the saved hold-down and slow start, as far as they are still declared.
func (srv *Server) restoreRecovery(saved *model.SavedServer, now time.Time) {
	hasRecovery := saved.Flaps > 0 || !saved.RampSince.IsZero() || saved.Cold
	if !hasRecovery {
		return
	}

	// The clock may have been set back since the state was saved, which must prolong neither of the two.
	heldUntil := schedule.Monotonic(saved.HeldUntil, now)
	latestEnd := now.Add(srv.decl.HoldDown.Max)
	if heldUntil.After(latestEnd) {
		heldUntil = latestEnd
	}
	slowStartSince := schedule.Monotonic(saved.RampSince, now)
	if slowStartSince.After(now) {
		slowStartSince = now
	}

	srv.recovery = &recovery{
		flaps:          saved.Flaps,
		heldFor:        saved.Held,
		heldUntil:      heldUntil,
		slowStartSince: slowStartSince,
		isCold:         saved.Cold || heldUntil.After(now),
	}
	srv.pruneRecovery()
}

// Remember calls [monitor.Monitor.Remember] for each check. It does nothing if saved is nil.
func (srv *Server) Remember(saved *model.SavedServer, keepsDown bool) {
	if saved == nil {
		return
	}
	for i, m := range srv.checks {
		m.Remember(srv.savedCheck(i, saved), keepsDown)
	}
}

// RestsOnSavedState reports whether [monitor.Monitor.RestsOnSavedState] is true of any check.
func (srv *Server) RestsOnSavedState() bool {
	return slices.ContainsFunc(srv.checks, (*monitor.Monitor).RestsOnSavedState)
}
