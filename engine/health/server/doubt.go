package server

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/health/evidence"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/reason"
)

// Weak evidence takes a server down only if other servers can take its clients, or if a standby has succeeded it.

// A doubt is the state of a server against which there is only weak evidence; see [model.Doubt]. Whether such a server
// is up depends on the other servers of its service, so the engine decides that and calls [Server.SetNeeded].
type doubt struct {
	kind model.Doubt

	// since is when this process first found the present kind.
	since time.Time

	// health is up if the server is needed, and down if not. Until that is decided, it is the health from before the
	// doubt, so that a server that is needed never goes down.
	health model.State
}

// updateDoubt works out whether all evidence against the server is weak. The argument own is its checkedHealth.
func (srv *Server) updateDoubt(own rawHealth, now time.Time) {
	if own.state == model.StateUnknown {
		srv.doubt = nil
		return
	}

	// A full server says nothing about its role or its data. It is therefore trusted only if it has worked until then.
	isBusy := own.state == model.StateDown && srv.failsOnlyAsBusy()
	srv.isFull = srv.hasWorked && isBusy
	srv.hasWorked = srv.isFull || own.state == model.StateUp

	kind := srv.findDoubt(now)
	switch {
	case kind == "":
		srv.doubt = nil
		srv.isDistrusted = srv.isDistrusted && isBusy
	case srv.isDistrusted:
		srv.doubt = nil
	case srv.doubt == nil:
		srv.doubt = &doubt{kind: kind, since: now, health: srv.health}
	case srv.doubt.kind != kind:
		srv.doubt.kind = kind
		srv.doubt.since = now
	}
}

func (srv *Server) findDoubt(now time.Time) model.Doubt {
	kind := srv.RegistryDoubt()
	if srv.isFull {
		kind = model.DoubtBusy
	}
	if kind == "" {
		return ""
	}
	ruling, _ := evidence.Doubt{
		HasWorked:               srv.hasWorked,
		HasFreshRegistryFailure: srv.FailsInRegistry() && srv.RegistryDoubt() == "",
		IsHeldDown:              srv.recovery.isHeldDown(now),
	}.Judge()
	if ruling == evidence.Stands {
		return ""
	}
	return kind
}

// failsOnlyAsBusy reports whether the server would be up if the checks passed that have found too many connections.
func (srv *Server) failsOnlyAsBusy() bool {
	if srv.combined != nil {
		return srv.combined.resultToSave().Busy
	}
	state, _ := srv.evaluate(func(m *monitor.Monitor) model.State {
		if failure := m.Explanation(); failure.Busy && !isRoleFailure(failure) {
			return model.StateUp
		}
		return m.State()
	})
	return state == model.StateUp
}

// applyDoubt returns the raw health that counts, given that of the server's checks and its registry.
func (srv *Server) applyDoubt(found rawHealth) rawHealth {
	if srv.doubt == nil || srv.doubt.health == model.StateDown {
		return found
	}
	cause := "in use because no other server can take over: " + found.result.Reason
	rule := &reason.Needed
	if srv.doubt.health == model.StateUnknown {
		cause = found.result.Reason
		rule = &reason.Undecided
	}
	result := check.Result{Outcome: check.Degraded, Cause: found.result.Cause, Reason: cause}
	return rawHealth{state: srv.doubt.health, result: result, overruledBy: rule}
}

// Doubt says why all evidence against the server is weak. It is empty if there is none, or if the server has failed.
func (srv *Server) Doubt() model.Doubt {
	if srv.doubt == nil {
		return ""
	}
	return srv.doubt.kind
}

// SetNeeded says whether a server with a [Server.Doubt] is up or down, and reports whether that is a change. The
// server's state follows at the next [Server.Update].
func (srv *Server) SetNeeded(isNeeded bool) (changed bool) {
	before := srv.doubt.health
	srv.doubt.health = model.StateDown
	if isNeeded {
		srv.doubt.health = model.StateUp
		srv.registry.endStart()
	}
	return srv.doubt.health != before
}

// CanFinish reports whether the server is down, but probably still serves the connections that it has.
func (srv *Server) CanFinish() bool {
	if srv.isFull {
		return srv.health == model.StateDown
	}
	if srv.IsTakenOut() && srv.WasOverruled() {
		return !srv.IsDead()
	}
	return srv.FailsOnlyInRegistry()
}

// A primary keeps its clients despite weak evidence, unless a standby has succeeded it. A promotion long before the
// trouble is no succession, because the primary has taken writes since that the promoted server lacks.

// successionWindow is how long after a promotion the trouble that caused it may become visible. A registry needs some
// seconds to notice that it has lost an agent.
const successionWindow = 15 * time.Second

// Succeeds reports whether a server that [Server.WasPromoted] replaces old, which must have a [Server.Doubt]. The
// argument hasClients says whether the promoted server is already in rotation.
func (srv *Server) Succeeds(old *Server, hasClients bool) bool {
	h := srv.history
	v := old.View(nil)
	if v.Role() != model.RolePrimary || !v.Promoted.Before(h.promoted) {
		return false
	}
	return hasClients || old.troubleBegan().Before(h.promoted.Add(successionWindow))
}

// troubleBegan estimates when the cause of the server's doubt began. Checks need several runs to find a server full.
func (srv *Server) troubleBegan() time.Time {
	if !srv.isFull {
		return srv.doubt.since
	}
	var delay time.Duration
	for _, m := range srv.checks {
		if m.Explanation().Busy {
			delay = max(delay, m.TimeToFall())
		}
	}
	return srv.doubt.since.Add(-delay)
}

// Distrust records that another server [Server.Succeeds] this one. The weak evidence against it then counts in full
// for as long as it lasts, from the next [Server.Update] on.
func (srv *Server) Distrust() {
	srv.isDistrusted = true
	srv.hasWorked = false
}
