package control

import (
	"net/netip"
	"slices"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
)

// An ability says what some services can do for clients.
type ability struct {
	// hasEvidence is false if none has checks or a fault, so that they say nothing about what the director reaches.
	hasEvidence bool

	// someServe is true if one can take clients, and someLast if its last servers have not begun to fail either.
	someServe, someLast bool

	// someIsolated is true if one belongs to an isolated policy.
	someIsolated bool

	// fault is the highest readiness that is the director's own fault, if any. faultAt has the addresses of the services
	// with such a readiness.
	fault   readiness
	faultAt []netip.Addr
}

// abilityOf returns the ability of one service, whose checks are in monitors.
func abilityOf(s *service, monitors *monitor.Set) ability {
	r := s.readiness()
	if directorFaults[r] != "" {
		return ability{hasEvidence: true, fault: r, faultAt: []netip.Addr{s.key().Addr.Addr()}}
	}
	servers := s.roster.Listed()
	if !slices.ContainsFunc(servers, hasChecks) {
		return ability{}
	}
	if monitors.IsIsolated() {
		return ability{hasEvidence: true, someIsolated: true}
	}

	// The hold of an isolation leaves the silent servers up, and they need further failures to go down.
	staysSilent := monitors.HasGivenUpIsolation() && !slices.ContainsFunc(servers, (*server.Server).Passes)
	isProof := func(srv *server.Server) bool { return hasChecks(srv) && s.readinessOf(srv) == ready }
	serves := !staysSilent && slices.ContainsFunc(servers, isProof)
	return ability{hasEvidence: true, someServe: serves, someLast: serves && !servers.AreFalling()}
}

func (a *ability) add(b ability) {
	a.hasEvidence = a.hasEvidence || b.hasEvidence
	a.someServe = a.someServe || b.someServe
	a.someLast = a.someLast || b.someLast
	a.someIsolated = a.someIsolated || b.someIsolated
	a.fault = max(a.fault, b.fault)
	a.faultAt = append(a.faultAt, b.faultAt...)
}

func (a *ability) hasFault() bool { return len(a.faultAt) > 0 }

// takesClientsWhileDown reports whether fail_open or a force keeps a server that fails its checks, and it is not dead.
// Refusals by other ports are disregarded, because a dead agent would make all directors ineligible.
func (s *service) takesClientsWhileDown(srv *server.Server) bool {
	isForced := srv.IsForced() && srv.UnforcedHealth() == model.StateDown && !srv.MayRefuseClients()
	return isForced || s.servesWhileDown(srv)
}

func hasChecks(srv *server.Server) bool { return len(srv.Checks()) > 0 }

func lacksChecks(srv *server.Server) bool { return !hasChecks(srv) }
