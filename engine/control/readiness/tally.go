package readiness

import (
	"slices"
	"sync"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/rotation"
)

// A Tally adds up the services that count for the VIPs of one policy, to the health of the director.
type Tally struct {
	health          vrrp.Health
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

// NewTally returns an empty tally for some VIPs. The obstacles have the keys or names of the virtual servers that cannot
// work on this host although their checks pass. A director is cut off if it has lost most servers that others reach.
func NewTally(vips []vrrp.Spec, obstacles map[string]string, isCutOff bool) *Tally {
	return &Tally{
		health:   vrrp.Health{Isolated: isCutOff},
		standing: standingTally{isVIP: addressesOf(vips), obstacles: obstacles},
	}
}

// AddChanges adds the number of events of a policy to [vrrp.Health.Changes].
func (t *Tally) AddChanges(count uint64) { t.health.Changes += count }

// IsEmpty reports whether no service has been added.
func (t *Tally) IsEmpty() bool {
	return len(t.standing.sites.ratings)+len(t.standing.monitors.ratings) == 0
}

// Add adds a service.
func (t *Tally) Add(s *Service) {
	presence := s.presence()
	t.health.Starting = t.health.Starting || !s.IsSettled || presence == presenceAwaited
	t.someRejected = t.someRejected || presence == presenceRejected
	t.someAccepted = t.someAccepted || presence == presenceAccepted
	t.someForwarded = t.someForwarded || rotation.ForwardsClients(s.Actual)

	a := abilityOf(s)
	failsOpenByChoice := s.IsFailingOpen && s.Decl.FailOpen == model.FailOpenAll
	t.health.Incomplete = t.health.Incomplete || a.hasFault() || failsOpenByChoice
	t.standing.add(s, a)

	switch {
	case s.key().IsMonitor():
		t.monitors.add(a)
	case s.IsClosed && !a.someServe && !a.hasFault():
		t.someClosed = true
	default:
		t.addSite(s, a)
	}
}

func (t *Tally) addSite(s *Service, a ability) {
	t.sites.add(a)
	isTrusted := !a.hasEvidence && s.readiness() == ready
	isJudged := a.hasEvidence && !a.hasFault()
	t.someTrusted = t.someTrusted || isTrusted
	t.someJudged = t.someJudged || isJudged
	t.someUnchecked = t.someUnchecked || !a.hasEvidence || slices.ContainsFunc(s.Servers, lacksChecks)
}

// decisiveAbility is that of the virtual servers, unless the monitors stand in for their missing checks. A policy
// function may select the servers of a monitor, and its handlers may add or drain servers that have no checks.
func (t *Tally) decisiveAbility() ability {
	hasOnlyMonitors := !t.sites.hasEvidence && !t.someClosed
	monitorsVouch := t.someUnchecked && t.monitors.someServe
	// A fault that stops one virtual server says nothing about the path to the servers of another.
	servesDespiteFaults := t.someTrusted && !t.someJudged && t.sites.hasFault()
	if hasOnlyMonitors || monitorsVouch || servesDespiteFaults {
		return t.monitors
	}
	return t.sites
}

// Result says why the director cannot serve, unless it can.
func (t *Tally) Result() vrrp.Health {
	h := t.health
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

// maxHealthAge limits the delay of what changes the health without waking a loop, such as a finding of the diagnosis.
const maxHealthAge = time.Second

// Recent keeps the result of a tally, which spares idle loops the polls of VRRP. It has one result, because the poll for
// another policy wakes a loop too. Any goroutine may use it.
type Recent struct {
	mu        sync.Mutex
	situation Situation
	result    vrrp.Health
	expires   time.Time
}

// A Situation differs from an earlier one if the health may have changed.
type Situation struct {
	Policy string
	// Activity counts what the loops have handled.
	Activity uint64
	IsCutOff bool
}

// Remember replaces the result.
func (r *Recent) Remember(situation Situation, result vrrp.Health) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.situation, r.result = situation, result
	r.expires = time.Now().Add(maxHealthAge)
}

// Recall returns the result, and reports whether it still holds in a situation.
func (r *Recent) Recall(situation Situation) (_ vrrp.Health, isCurrent bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.result, r.situation == situation && time.Now().Before(r.expires)
}
