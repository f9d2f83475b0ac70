package readiness

import (
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A Service is a virtual server or a monitor as its loop has it at this moment. It refers to the state of that loop, so
// only the loop's goroutine may use it. No function keeps it, so that a large site can be rated without allocations.
type Service struct {
	Decl *model.Service
	// ID is [vrrp.NewServiceID] of its key.
	ID vrrp.ServiceID
	// Servers holds the listed servers, and Checks runs their checks.
	Servers server.List
	Checks  *monitor.Set
	// Members holds the destinations that are in rotation, sorted by address.
	Members []ipvs.Destination
	// Actual is the entry in the kernel, or nil.
	Actual *ipvs.Entry

	// IsRejected is true while the kernel rejects a change, cannot be read or has a foreign entry. IsForeign is true for
	// the last of these, when the entry belongs to another program.
	IsRejected, IsForeign bool
	// IsSettled is true once the first decision was made.
	IsSettled bool
	// IsClosed is true while the service is closed or reopening.
	IsClosed bool
	// IsFailingOpen is [model.Decision.FailingOpen] of the decision that applies.
	IsFailingOpen bool
	// HasStandIn is true if a removed server still serves.
	HasStandIn bool
	// LacksList is true if a source has been asked for its servers, and has never responded.
	LacksList bool
}

func (s *Service) key() ipvs.ServiceKey { return s.Decl.Spec.ServiceKey }

// A readiness says whether this director could serve the clients of a virtual server, or what it lacks. Among several,
// the highest counts. Drains and the choice of a policy function do not lower it, because they are intended.
type readiness int

const (
	nothingToServe readiness = iota
	awaitsEvidence
	lacksHealthyServer
	lacksServerList
	lacksCheckResult
	lacksKernelEntry
	ready
)

// directorFaults has the reason for each readiness that is due to this director, so that another may do better.
var directorFaults = map[readiness]string{
	lacksServerList:  "it cannot get the list of its servers",
	lacksCheckResult: "it cannot check its servers",
	lacksKernelEntry: "each of its virtual servers is either empty or rejected by the data plane",
	awaitsEvidence:   "its servers have not been checked yet",
}

// readiness returns the cause of the service's [rotation.Shortage], if it has one.
func (s *Service) readiness() readiness {
	presence := s.presence()
	if presence == presenceNeedless {
		return nothingToServe
	}
	best := s.bestServerReadiness()
	pool := rotation.Pool{
		IsRejected: presence == presenceRejected, IsEmpty: len(s.Servers) == 0 && !s.HasStandIn,
		SomeUp: best == ready, SomeOut: best != ready, HasStandIn: s.HasStandIn,
	}
	shortage := pool.Shortage()
	switch {
	case shortage == rotation.NoShortage:
		return ready
	case shortage == rotation.RejectedByKernel:
		return lacksKernelEntry
	case shortage == rotation.NoServer && s.LacksList:
		return lacksServerList
	}
	return best
}

func (s *Service) bestServerReadiness() readiness {
	best := nothingToServe
	for _, srv := range s.Servers {
		best = max(best, s.readinessOf(srv))
		if best == ready {
			break
		}
	}
	return best
}

// readinessOf does not take a force for health, because that says nothing about the path from this director to the server.
func (s *Service) readinessOf(srv *server.Server) readiness {
	switch {
	case srv.UnforcedHealth() == model.StateUp && srv.RestsOnSavedState():
		// A director that cannot check must not take the VIPs from one that can.
		return lacksCheckResult
	case srv.UnforcedHealth() == model.StateUp, srv.FailsOnlyInRegistry(), s.takesClientsWhileDown(srv):
		return ready
	case srv.UnforcedHealth() == model.StateDown:
		return lacksHealthyServer
	case plan.Has(s.Members, srv.Addr()) && rotation.ForwardsClients(s.Actual) && !srv.IsForced():
		// A restart has found the server in the table, where it stays until a check fails.
		return ready
	case srv.Answered():
		return lacksCheckResult
	}
	return awaitsEvidence
}

// A presence says whether the kernel has a service and can serve its clients.
type presence uint8

const (
	// presenceNeedless is for a monitor, which only runs checks and has no clients.
	presenceNeedless presence = iota
	// presenceAwaited means that the service has yet to be created.
	presenceAwaited
	// presenceRejected means that clients are refused because the kernel has rejected a change.
	presenceRejected
	// presenceAccepted means that the kernel has the service.
	presenceAccepted
)

func (s *Service) presence() presence {
	switch {
	case s.Decl.Spec.IsMonitor():
		return presenceNeedless
	case s.IsForeign:
		return presenceAccepted
	case s.IsRejected && rotation.RefusesClients(s.Actual, s.Members):
		return presenceRejected
	case s.Actual == nil:
		return presenceAwaited
	}
	return presenceAccepted
}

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

// abilityOf returns the ability of one service.
func abilityOf(s *Service) ability {
	r := s.readiness()
	if directorFaults[r] != "" {
		return ability{hasEvidence: true, fault: r, faultAt: []netip.Addr{s.key().Addr.Addr()}}
	}
	servers := s.Servers
	if !slices.ContainsFunc(servers, hasChecks) {
		return ability{}
	}
	if s.Checks.IsIsolated() {
		return ability{hasEvidence: true, someIsolated: true}
	}

	// The hold of an isolation leaves the silent servers up, and they need further failures to go down.
	staysSilent := s.Checks.HasGivenUpIsolation() && !slices.ContainsFunc(servers, (*server.Server).Passes)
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
func (s *Service) takesClientsWhileDown(srv *server.Server) bool {
	isForced := srv.IsForced() && srv.UnforcedHealth() == model.StateDown && !srv.MayRefuseClients()
	return isForced || rotation.ServesWhileDown(srv, s.Members)
}

func hasChecks(srv *server.Server) bool { return len(srv.Checks()) > 0 }

func lacksChecks(srv *server.Server) bool { return !hasChecks(srv) }
