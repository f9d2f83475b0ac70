package server

import (
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/schedule"
)

// A registry such as Consul or Kubernetes has health checks of its own. Their result is one more input to the health
// of a server, so a failure has the same effects whether the registry or LuaVS notices it first.

// startLimit is how long a new server may wait for its registry to find it healthy. After that it has failed.
const startLimit = 5 * time.Minute

// A registryResult is what a registry says of a server. A server has none if the registry has no objection, and its
// own checks have run since the last one ended.
type registryResult struct {
	failing   bool
	isNew     bool      // failing has changed since the last update of the server
	isAlone   bool      // see [Server.FailsOnlyInRegistry]
	changedAt time.Time // when failing changed; zero once the server's own checks have followed
	startEnds time.Time // when the server fails unless it has come up; zero: it is not starting
}

// setFailing stores the result of the registry. The state follows with the next update.
func (srv *Server) setFailing(failing bool, now time.Time) {
	if failing == srv.FailsInRegistry() {
		return
	}
	if srv.registry == nil {
		srv.registry = &registryResult{}
	}
	srv.registry.failing, srv.registry.changedAt = failing, now
	srv.registry.isNew = true
}

// AwaitRegistry is for a server that has just joined a running service. Registries list a server as failing while it
// starts, which is no outage. Its health is therefore unknown and its weight 0, so that no policy fails open to it.
func (srv *Server) AwaitRegistry(now time.Time) {
	if srv.FailsInRegistry() {
		srv.registry.startEnds = now.Add(startLimit)
	}
}

// restoreStart continues AwaitRegistry after a restart.
func (srv *Server) restoreStart(k *model.KeptServer, now time.Time) {
	if k.Startup != nil && k.Health == health.StateUnknown {
		srv.AwaitRegistry(schedule.Earliest(k.Startup.Since, now))
	}
}

// FailsInRegistry reports whether its source lists it as failing.
func (srv *Server) FailsInRegistry() bool { return srv.registry != nil && srv.registry.failing }

// FailsOnlyInRegistry reports whether it is down although its own checks have no objection. It then gets no new
// clients, but can probably finish its connections.
func (srv *Server) FailsOnlyInRegistry() bool { return srv.registry != nil && srv.registry.isAlone }

// HasRegistryNews reports whether the server needs an update, because the result of its registry has changed or its
// time to start is over.
func (srv *Server) HasRegistryNews(now time.Time) bool {
	r := srv.registry
	return r != nil && (r.isNew || r.isStarting() && !now.Before(r.startEnds))
}

func (r *registryResult) isStarting() bool { return r != nil && !r.startEnds.IsZero() }

// isUnexamined reports whether the registry has found a failure, and the server's own checks have yet to say what it
// is. They may find a primary that has become a standby.
func (r *registryResult) isUnexamined() bool { return r != nil && r.failing && !r.changedAt.IsZero() }

// hasJustPassed reports whether the registry has found the server healthy, and its own checks have yet to follow.
func (r *registryResult) hasJustPassed() bool { return r != nil && !r.failing && !r.changedAt.IsZero() }

// updateRegistry ends the waits of the registry's result, by the verdict of the server's own checks.
func (srv *Server) updateRegistry(own health.State, result checks.Result, now time.Time) {
	r := srv.registry
	if r == nil {
		return
	}
	r.isNew = false
	bothPass := !r.failing && own == health.StateUp
	if bothPass || srv.hasVerdictSince(r.changedAt) {
		r.changedAt = time.Time{}
	}
	hasStarted := !r.failing && r.changedAt.IsZero()
	if hasStarted || result.Standby || !now.Before(r.startEnds) { // a registry that tests the role fails every standby
		r.startEnds = time.Time{}
	}
}

// compareWithRegistry notes whether only the registry has the server down, and forgets a result that no longer matters.
func (srv *Server) compareWithRegistry(own health.State) {
	r := srv.registry
	if r == nil {
		return
	}
	wentDown := r.failing || r.isAlone // a hold-down may outlast the failure
	r.isAlone = wentDown && srv.health == health.StateDown && own != health.StateDown
	if *r == (registryResult{}) {
		srv.registry = nil
	}
}

// hasVerdictSince reports whether its own checks, and its Combiner, have come to a result by runs after a time.
func (srv *Server) hasVerdictSince(t time.Time) bool {
	return srv.checksAgreeSince(t) && (srv.combined == nil || srv.combined.isUpSince(t, srv.checks))
}

// withRegistry returns the verdict of the server's own checks as the registry's result changes it. If both have found
// a failure, the own check decides, because it knows the cause.
func (srv *Server) withRegistry(own health.State, result checks.Result) (health.State, checks.Result) {
	hasOwnFailure := own == health.StateDown && result.Outcome == checks.Fail
	awaitsFirstResult := own != health.StateUp && !srv.Answered() // which may find a standby
	switch {
	case srv.registry.isStarting() && srv.FailsInRegistry():
		return health.StateUnknown, checks.Result{Reason: "starting; " + srv.Origin() + " has not found it healthy yet"}
	case srv.registry.isStarting():
		return health.StateUnknown, checks.Result{Reason: "starting; its checks have to pass first"}
	case !srv.FailsInRegistry(), hasOwnFailure, awaitsFirstResult:
		return own, result
	}
	return health.StateDown, checks.Result{Outcome: checks.Fail, Cause: checks.Verdict, Reason: srv.Origin() + " lists it as failing"}
}
