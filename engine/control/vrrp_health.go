package control

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/status/assess"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A director's health is what it can serve behind the VIPs of a policy, added up over the services that count for them.

// Health tells VRRP what this director can serve behind the VIPs of a policy. All that the policy declares counts, and so
// does any other virtual server that uses those VIPs. If that is nothing, all virtual servers count.
func (e *Engine) Health(ctx context.Context, policy string) (vrrp.Health, error) {
	situation := healthSituation{activity: e.shared.activity.Load(), isCutOff: e.group.Load().IsCutOff()}
	if h, isCurrent := e.health.recall(policy, situation); isCurrent {
		return h, nil
	}
	loops, err := e.runningLoops(ctx)
	if err != nil {
		return vrrp.Health{}, err
	}
	own := loops[policy]
	counts := foreignScope(own, loops)

	var t healthTally
	t.Isolated = situation.isCutOff
	t.standing.isVIP = addressesOf(own.vips)
	if e.findObstacles != nil {
		t.standing.obstacles = e.findObstacles()
	}
	for name, l := range loops {
		isOwn := name == policy
		if !isOwn && !slices.ContainsFunc(l.declares, counts) {
			continue
		}
		readErr := l.read(ctx, func() {
			t.Changes += l.events.count
			for key, s := range l.services.declared {
				if isOwn || counts(key) {
					t.add(s, l.monitors)
				}
			}
		})
		err = cmp.Or(err, readErr)
		situation.activity++ // This read has changed nothing.
	}
	if t.standing.isEmpty() {
		t.addFirstLoad(&e.firstLoad, e.kernel)
	} else if err == nil {
		e.health.remember(policy, situation, t.result())
	}
	return t.result(), err
}

// A healthTally adds up the services that count.
type healthTally struct {
	vrrp.Health
	standing        standingTally
	sites, monitors ability

	// someUnchecked is true if an open virtual server may send clients to servers that it does not check. someClosed is
	// true if a closed one is left out of sites, because its servers may be stopped on purpose.
	someUnchecked, someClosed bool

	// someTrusted is true if a virtual server serves without any check, and someJudged if the checks of one have results.
	someTrusted, someJudged bool

	// someAccepted is true if the data plane has any of the services, and someForwarded if it sends the clients of one
	// anywhere, if only to a sorry server.
	someRejected, someAccepted, someForwarded bool
}

// add adds a service, whose checks are in monitors. It must run in the service's loop.
func (t *healthTally) add(s *service, monitors *monitor.Set) {
	presence := s.presence()
	t.Starting = t.Starting || !s.isSettled() || presence == presenceAwaited
	t.someRejected = t.someRejected || presence == presenceRejected
	t.someAccepted = t.someAccepted || presence == presenceAccepted
	t.someForwarded = t.someForwarded || rotation.ForwardsClients(s.entry.Actual)

	a := abilityOf(s, monitors)
	failsOpenByChoice := s.failingOpen && s.decl.FailOpen == model.FailOpenAll
	t.Incomplete = t.Incomplete || a.hasFault() || failsOpenByChoice
	t.standing.add(s, a)

	switch {
	case s.key().IsMonitor():
		t.monitors.add(a)
	case s.closure != nil && !a.someServe && !a.hasFault():
		t.someClosed = true
	default:
		t.addSite(s, a)
	}
}

func (t *healthTally) addSite(s *service, a ability) {
	t.sites.add(a)
	isTrusted := !a.hasEvidence && s.readiness() == ready
	isJudged := a.hasEvidence && !a.hasFault()
	t.someTrusted = t.someTrusted || isTrusted
	t.someJudged = t.someJudged || isJudged
	t.someUnchecked = t.someUnchecked || !a.hasEvidence || slices.ContainsFunc(s.roster.Listed(), lacksChecks)
}

// addFirstLoad finds out whether the director has nothing to serve only because a policy has not loaded. Nobody knows
// the services of that policy, so any working service that a restart has left in the kernel stands for them.
func (t *healthTally) addFirstLoad(load *firstLoad, kernel plan.Kernel) {
	isUnfinished, age := load.progress()
	switch {
	case !isUnfinished:
	case age < firstResultsGrace:
		t.Starting = true
	default:
		t.Incomplete = true
		t.LacksPolicy = !load.foundWorkingTable(kernel)
	}
}

// decisiveAbility is that of the virtual servers, unless the monitors stand in for their missing checks. A policy
// function may select the servers of a monitor, and its handlers may add or drain servers that have no checks.
func (t *healthTally) decisiveAbility() ability {
	hasOnlyMonitors := !t.sites.hasEvidence && !t.someClosed
	monitorsVouch := t.someUnchecked && t.monitors.someServe
	// A fault that stops one virtual server says nothing about the path to the servers of another.
	servesDespiteFaults := t.someTrusted && !t.someJudged && t.sites.hasFault()
	if hasOnlyMonitors || monitorsVouch || servesDespiteFaults {
		return t.monitors
	}
	return t.sites
}

// result says why the director cannot serve, unless it can.
func (t *healthTally) result() vrrp.Health {
	h := t.Health
	t.standing.storeIn(&h)
	a := t.decisiveAbility()
	if !a.hasEvidence {
		return h
	}
	if a.someServe {
		h.Failing = !a.someLast
		return h
	}
	h.NoneUp = true
	h.Isolated = h.Isolated || a.someIsolated
	h.Starting = h.Starting || a.fault == awaitsEvidence
	h.AllRejected = t.someRejected && !t.someAccepted
	if a.hasFault() && !t.someForwarded && !h.AllRejected {
		h.Fault = directorFaults[a.fault]
		h.FaultAt = &a.faultAt
	}
	return h
}

// A serviceTest selects services by their keys.
type serviceTest func(ipvs.ServiceKey) bool

// foreignScope selects the services of other policies that count for the VIPs of one: those that use its VIPs. If there
// are none, and it declares no service itself, all virtual servers count.
func foreignScope(own policyLoop, all map[string]policyLoop) serviceTest {
	usesVIPs := userTest(own.vips)
	if len(own.declares) > 0 {
		return usesVIPs
	}
	for _, l := range all {
		if slices.ContainsFunc(l.declares, usesVIPs) {
			return usesVIPs
		}
	}
	return isVirtualServer
}

func isVirtualServer(key ipvs.ServiceKey) bool { return !key.IsMonitor() }

func (l policyLoop) declaresVirtualServer() bool {
	return slices.ContainsFunc(l.declares, isVirtualServer)
}

// userTest selects the services that may get their clients through one of some VIPs.
func userTest(specs []vrrp.Spec) serviceTest {
	var vips []vrrp.Status
	for _, spec := range specs {
		vips = append(vips, vrrp.Status{ID: spec.ID, Addresses: spec.Addresses})
	}
	holders := assess.VIPHoldersOf(vips)
	return func(key ipvs.ServiceKey) bool {
		if key.IsMonitor() {
			return false
		}
		addr := key.Addr.Addr()
		takesAnyAddress := !addr.IsValid() || addr.IsUnspecified()
		isCarried := holders.VIPOf(addr) != "" || holders.Announces(addr)
		return takesAnyAddress || isCarried
	}
}

// addressesOf returns the set of all VIPs in some specs.
func addressesOf(specs []vrrp.Spec) map[netip.Addr]bool {
	all := map[netip.Addr]bool{}
	for _, spec := range specs {
		for _, a := range spec.Addresses {
			all[a.Prefix.Addr()] = true
		}
	}
	return all
}

// maxHealthAge limits the delay of what changes the health without waking a loop, such as a finding of the diagnosis.
const maxHealthAge = time.Second

// recentHealth spares idle loops the polls of [Engine.Health]. It has one result, because the poll for another policy wakes
// a loop too. Any goroutine may use it.
type recentHealth struct {
	mu        sync.Mutex
	policy    string
	situation healthSituation
	result    vrrp.Health
	expires   time.Time
}

// A healthSituation differs from an earlier one if the health may have changed.
type healthSituation struct {
	activity uint64
	isCutOff bool
}

func (r *recentHealth) remember(policy string, situation healthSituation, result vrrp.Health) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.policy, r.situation, r.result = policy, situation, result
	r.expires = time.Now().Add(maxHealthAge)
}

func (r *recentHealth) recall(policy string, situation healthSituation) (_ vrrp.Health, isCurrent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.result, r.policy == policy && r.situation == situation && time.Now().Before(r.expires)
}
