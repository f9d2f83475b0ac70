package server

import (
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/internal/clock/schedule"
)

// registryStartTimeout is how long a new server may wait for its registry to find it healthy. After that it has failed.
const registryStartTimeout = 5 * time.Minute

// A registryResult is the health of a server according to the registry that lists it, such as Consul or Kubernetes.
// It is one more input to the server's health, so a failure has the same effects whether the registry or the server's
// own checks notice it first.
//
// A server has no registryResult while the registry finds it healthy, once its own checks have caught up with that.
// The methods therefore accept a nil receiver.
type registryResult struct {
	failing bool

	// doubt is set if failing is true, but is weak evidence.
	doubt model.Doubt

	// isAbandoned is [model.DynamicServer.Abandoned].
	isAbandoned bool

	// needsUpdate is true if failing or doubt has changed since the last [Server.Update].
	needsUpdate bool

	// isOnlyFailure is what [Server.FailsOnlyInRegistry] reports.
	isOnlyFailure bool

	// changedAt is when failing last changed. It is cleared once the server's own checks have caught up.
	changedAt time.Time

	// startDeadline is when a starting server counts as failed; see [Server.AwaitRegistry]. It is zero for any other.
	startDeadline time.Time
}

// isStarting reports whether the server is new, and is still waiting to be found healthy.
func (r *registryResult) isStarting() bool { return r != nil && !r.startDeadline.IsZero() }

// endStart stops waiting for the registry to find a new server healthy.
func (r *registryResult) endStart() {
	if r != nil {
		r.startDeadline = time.Time{}
	}
}

// hasJustFailed reports whether the registry has found a failure that the server's own checks have yet to examine.
// They may find that the server is not broken, but is a primary that has become a standby.
func (r *registryResult) hasJustFailed() bool { return r != nil && r.failing && !r.changedAt.IsZero() }

// hasJustPassed reports whether the registry has found the server healthy, and its own checks have yet to catch up.
func (r *registryResult) hasJustPassed() bool { return r != nil && !r.failing && !r.changedAt.IsZero() }

// setFailing stores the registry's result. The server's state follows at the next [Server.Update].
func (srv *Server) setFailing(d Declaration, now time.Time) {
	if !d.Failing {
		d.Doubt = ""
	}
	if d.Failing == srv.FailsInRegistry() && d.Doubt == srv.RegistryDoubt() && d.Abandoned == srv.IsAbandoned() {
		return
	}
	if srv.registry == nil {
		srv.registry = &registryResult{}
	}
	if d.Failing != srv.registry.failing {
		srv.registry.changedAt = now
	}
	srv.registry.failing = d.Failing
	srv.registry.doubt = d.Doubt
	srv.registry.isAbandoned = d.Abandoned
	srv.registry.needsUpdate = true
}

// AwaitRegistry gives a server that has just joined a running service time to start. Registries list a starting server
// as failing, which is no outage. Until it is found healthy or the time is over, its health is therefore unknown
// instead of down. Its weight is 0 meanwhile, so that even a policy that fails open sends it no clients.
func (srv *Server) AwaitRegistry(now time.Time) {
	if srv.FailsInRegistry() {
		srv.registry.startDeadline = now.Add(registryStartTimeout)
	}
}

// restoreRegistryWait continues the wait of [Server.AwaitRegistry] after a restart, with its original deadline. If the
// clock has been set back, the wait begins now, so that it is never longer than usual.
func (srv *Server) restoreRegistryWait(saved *model.SavedServer, now time.Time) {
	wasStarting := saved.Startup != nil && saved.Health == model.StateUnknown
	if wasStarting {
		srv.AwaitRegistry(schedule.Earliest(saved.Startup.Since, now))
	}
}

// FailsInRegistry reports whether the server's registry lists it as failing.
func (srv *Server) FailsInRegistry() bool { return srv.registry != nil && srv.registry.failing }

// IsAbandoned reports whether the server fails in its registry because it died while that listed nobody.
func (srv *Server) IsAbandoned() bool { return srv.registry != nil && srv.registry.isAbandoned }

// RegistryDoubt says why the failure that the registry lists is weak evidence, if it is.
func (srv *Server) RegistryDoubt() model.Doubt {
	if srv.registry == nil {
		return ""
	}
	return srv.registry.doubt
}

// FailsOnlyInRegistry reports whether the registry has taken the server down although its own checks are not down.
// It then gets no new clients, but can probably finish its connections.
func (srv *Server) FailsOnlyInRegistry() bool {
	return srv.registry != nil && srv.registry.isOnlyFailure
}

// HasRegistryNews reports whether [Server.Update] must be called, because the registry's result has changed or the
// server's time to start is over.
func (srv *Server) HasRegistryNews(now time.Time) bool {
	r := srv.registry
	if r == nil {
		return false
	}
	isOverdue := r.isStarting() && !now.Before(r.startDeadline)
	return r.needsUpdate || isOverdue
}

// endRegistryWaits notes when the server's own checks have caught up with the registry, and when the server is no
// longer starting. The argument own is what those checks say.
func (srv *Server) endRegistryWaits(own rawHealth, now time.Time) {
	r := srv.registry
	if r == nil {
		return
	}
	r.needsUpdate = false

	bothPass := !r.failing && own.state == model.StateUp
	if bothPass || srv.wasCheckedSince(r.changedAt) {
		r.changedAt = time.Time{}
	}

	// A registry that tests the role lists every standby as failing, so a standby must not wait for it to pass.
	hasStarted := !r.failing && r.changedAt.IsZero()
	isOverdue := !now.Before(r.startDeadline)
	if hasStarted || own.result.Standby || isOverdue {
		r.endStart()
	}
}

// wasCheckedSince reports whether the results of the server's own checks, and of its Combiner if it has one, come from
// runs that began at or after t.
func (srv *Server) wasCheckedSince(t time.Time) bool {
	if !srv.checksAgreeSince(t) {
		return false
	}
	return srv.combined == nil || srv.combined.isCurrentSince(t, srv.checks)
}

// applyRegistry combines what the server's own checks say with the registry's result.
func (srv *Server) applyRegistry(own rawHealth) rawHealth {
	if srv.registry.isStarting() {
		cause := "starting; its checks have to pass first"
		if srv.FailsInRegistry() {
			cause = "starting; " + srv.Origin() + " has not found it healthy yet"
		}
		return rawHealth{state: model.StateUnknown, result: check.Result{Reason: cause}, overruledBy: &reason.Starting}
	}
	if !srv.FailsInRegistry() {
		return own
	}

	// The server's own failure takes precedence, because it names the cause. The first results of its own checks are
	// awaited too, because they may show that the server is a standby and has not failed at all.
	hasOwnFailure := own.state == model.StateDown && own.result.Outcome == check.Fail
	awaitsFirstResult := own.state != model.StateUp && !srv.Answered()
	if hasOwnFailure || awaitsFirstResult {
		return own
	}

	failure := check.Result{Outcome: check.Fail, Cause: check.Verdict, Reason: srv.registryReason()}
	rule := &reason.Registry
	if srv.doubt != nil {
		rule = &reason.NotNeeded
	}
	return rawHealth{state: model.StateDown, result: failure, overruledBy: rule}
}

func (srv *Server) registryReason() string {
	if srv.IsAbandoned() {
		return "it died while " + srv.Origin() + " listed no server, so its address may be another's; list it again, or use luavs force"
	}
	switch srv.RegistryDoubt() {
	case model.DoubtAgent:
		return srv.Origin() + " lists its agent as failing"
	case model.DoubtStale:
		return srv.Origin() + " lists it as failing, but cannot update that"
	}
	return srv.Origin() + " lists it as failing"
}

// compareWithRegistry updates [Server.FailsOnlyInRegistry] from the new health and the state of the server's own
// checks. It frees the registry's result once that has no effect any more.
func (srv *Server) compareWithRegistry(own model.State) {
	r := srv.registry
	if r == nil {
		return
	}

	// A hold-down can outlast the failure in the registry, which then remains the only reason that the server is down.
	hasRegistryFailure := r.failing || r.isOnlyFailure
	isDownByRegistry := srv.health == model.StateDown && hasRegistryFailure
	r.isOnlyFailure = isDownByRegistry && own != model.StateDown

	if *r == (registryResult{}) {
		srv.registry = nil
	}
}
