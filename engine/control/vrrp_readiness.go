package control

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/engine/health/monitor"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
func (s *service) readiness() readiness {
	presence := s.presence()
	if presence == presenceNeedless {
		return nothingToServe
	}
	best := s.bestServerReadiness()
	pool := rotation.Pool{
		IsRejected: presence == presenceRejected, IsEmpty: len(s.roster.Listed())+len(s.roster.StandIns()) == 0,
		SomeUp: best == ready, SomeOut: best != ready, HasStandIn: len(s.roster.StandIns()) > 0,
	}
	shortage := pool.Shortage()
	switch {
	case shortage == rotation.NoShortage:
		return ready
	case shortage == rotation.RejectedByKernel:
		return lacksKernelEntry
	case shortage == rotation.NoServer && s.listed.LacksResponse():
		return lacksServerList
	}
	return best
}

func (s *service) bestServerReadiness() readiness {
	best := nothingToServe
	for _, srv := range s.roster.Listed() {
		best = max(best, s.readinessOf(srv))
		if best == ready {
			break
		}
	}
	return best
}

// readinessOf does not take a force for health, because that says nothing about the path from this director to the server.
func (s *service) readinessOf(srv *server.Server) readiness {
	switch {
	case srv.UnforcedHealth() == model.StateUp && srv.RestsOnSavedState():
		// A director that cannot check must not take the VIPs from one that can.
		return lacksCheckResult
	case srv.UnforcedHealth() == model.StateUp, srv.FailsOnlyInRegistry(), s.takesClientsWhileDown(srv):
		return ready
	case srv.UnforcedHealth() == model.StateDown:
		return lacksHealthyServer
	case plan.Has(s.members, srv.Addr()) && rotation.ForwardsClients(s.entry.Actual) && !srv.IsForced():
		// A restart has found the server in the table, where it stays until a check fails.
		return ready
	case srv.Answered():
		return lacksCheckResult
	}
	return awaitsEvidence
}

// A firstLoad lasts from the first [Engine.Hold] until all policies have declared their services. A file that is
// rejected later takes nothing away, and so must not move a VIP. Any goroutine may use a firstLoad.
type firstLoad struct {
	mu         sync.Mutex
	began      time.Time
	isComplete bool

	// No loop changes the services of a missing policy, so one reading of the table is enough.
	readTable       sync.Once
	hasWorkingTable bool
}

func (f *firstLoad) begin() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.began.IsZero() {
		f.began = time.Now()
	}
}

func (f *firstLoad) complete() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isComplete = true
}

// progress reports whether a policy has yet to declare its services, and for how long that has been so.
func (f *firstLoad) progress() (isUnfinished bool, age time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.began.IsZero() && !f.isComplete, time.Since(f.began)
}

// foundWorkingTable reports whether the kernel forwards the clients of any service. An unreadable table is no evidence.
func (f *firstLoad) foundWorkingTable(kernel plan.Kernel) bool {
	f.readTable.Do(func() {
		table, _ := kernel.Table()
		f.hasWorkingTable = slices.ContainsFunc(table, func(e ipvs.Entry) bool { return rotation.ForwardsClients(&e) })
	})
	return f.hasWorkingTable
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
