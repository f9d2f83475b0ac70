package control

import (
	"cmp"
	"context"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/ipvs/plan"
)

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
	t.someForwarded = t.someForwarded || rotation.ForwardsClients(s.actual)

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
