package control

import (
	"slices"
	"time"

	"luavs/engine/control/mirror"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// A [mirror.Reader] decides when the kernel is read. Each reading replaces what the loop knew of an entry, and may reveal a
// new service to adopt, the work of another program, or the progress of a drain.

// newReader returns the reader of the loop's services.
func (l *loop) newReader() mirror.Reader {
	return mirror.Reader{Env: mirror.Env{
		Log:            l.log,
		Queue:          &l.queue,
		Table:          &l.table,
		ResyncInterval: l.paths.ResyncInterval,
		Keys:           l.services.keys,
		Draining:       l.services.draining,
		Has:            func(key ipvs.ServiceKey) bool { return l.services.find(key) != nil },
		Found:          l.applyEntry,
		Failed:         l.services.markUnreadable,
	}}
}

// draining returns the keys of the services with draining destinations.
func (set *serviceSet) draining() (keys []ipvs.ServiceKey) {
	for key, s := range set.all() {
		if s.drains.Len() > 0 {
			keys = append(keys, key)
		}
	}
	return keys
}

// markUnreadable records with each service why the kernel could not be read.
func (set *serviceSet) markUnreadable(problem string) {
	for _, s := range set.all() {
		s.entry.Error = problem
		s.env.changes.add(s, rotationChanged)
	}
}

// readKernel reads the services that are due, and those whose decision needs fresh counters.
func (l *loop) readKernel() {
	l.reader.ReadDue()

	var keys []ipvs.ServiceKey
	for s := range l.changes.needing(stepDecide) {
		if s.needsFreshCounters() {
			keys = append(keys, s.key())
		}
	}
	l.reader.Read(keys)
}

// needsFreshCounters reports whether the policy function is about to decide on a member that is down, and may have got
// clients since the last reading. A function that lets connections finish would otherwise cut those.
func (s *service) needsFreshCounters() bool {
	// While a service is starting, its decision stays due, but waits for the first results.
	isAboutToDecide := s.decl.Decider != nil && s.isDecisionDue() && s.phase != phaseStarting
	if !isAboutToDecide || s.entry.Error != "" {
		return false
	}
	return slices.ContainsFunc(s.roster.Listed(), func(srv *server.Server) bool {
		if srv.State() != model.StateDown {
			return false
		}
		member, isMember := plan.Find(s.members, srv.Addr())
		hasJustFailed := isMember && s.lastGood.Choice(srv.Addr()).State != model.StateDown
		return member.Weight > 0 || hasJustFailed
	})
}

// readAfterReload reads the kernel for a new config. New and failing services are read now. The others are read after
// the cycle, because their entries are already known and the reload need not wait for them.
func (l *loop) readAfterReload() {
	if l.config.generation == 1 || l.reader.Problem != "" {
		l.reader.RequestAll()
		return
	}
	var keys []ipvs.ServiceKey
	for key, s := range l.services.all() {
		if !s.isManaged() || s.entry.Error != "" {
			keys = append(keys, key)
		}
	}
	ok := l.reader.Read(keys)
	if ok {
		l.afterCycle = append(l.afterCycle, l.reader.StartResync)
	}
}

// readRetryDelay returns how long a check should wait before it looks again whether its service has been read from the
// kernel. Checks do not run before that.
func (l *loop) readRetryDelay() time.Duration {
	if l.reader.WillReadAll() {
		return batchInterval
	}
	return time.Second
}

// applyEntry acts on the entry that was read for a service, which is nil if the kernel has none. It adopts a new
// service, reports changes by other programs, and ends the drains whose connections have finished.
func (l *loop) applyEntry(key ipvs.ServiceKey, entry *ipvs.Entry, sysctls hostcheck.Sysctls, now time.Time) {
	s := l.services.find(key)
	s.useSysctls(sysctls)
	s.history.Observe(entry, now)
	if plan.NeedsHashOrder(s.decl.Spec) {
		// A reading does not show the order of the destinations, so sortDestinations has to check it each time.
		l.changes.add(s, rotationChanged)
	}
	if l.paces.waits(s) {
		// The wait depends on the rate of connections.
		l.changes.add(s, rotationChanged)
	}
	if s.isStable() && plan.SameSettings(s.entry.Actual, entry) {
		changed := s.setActual(entry)
		if changed {
			l.changes.add(s, countersChanged)
		}
		return
	}

	previous := s.entry.Actual
	switch {
	case l.isForeign(s, entry):
		l.ignoreForeign(s)
		return
	case !s.isManaged():
		l.adopt(s, entry, now)
	default:
		s.detectDrift(s.expected(entry), entry, now)
	}
	s.setActual(entry)
	s.entry.EndDoubts()
	s.drains.Observe(previous, s.entry.Actual, s.mustLoseClients, s.isSticky(), now)
	// A server that is down already causes no decision when it falls silent.
	s.updateGraces(now)
	s.warnSticky()
	s.retainInRotation()
	l.changes.add(s, rotationChanged)
}

// isStable reports whether nothing is in progress for a service, so that an unchanged reading needs no action.
func (s *service) isStable() bool {
	return s.isManaged() && !s.removing && s.drains.Len() == 0 && s.entry.IsCalm()
}

// setActual stores the kernel's entry for a service, and reports whether it has changed.
func (s *service) setActual(e *ipvs.Entry) (changed bool) {
	changed = s.entry.StoreReading(e)
	if changed {
		// The views of the servers include their counters.
		for _, srv := range s.roster.All() {
			srv.DropView()
		}
	}
	return changed
}

// expected returns the entry that a reading should have found if no other program had interfered. That is the last
// known entry, except that others may delete draining destinations, or a service that is being removed.
func (s *service) expected(found *ipvs.Entry) *ipvs.Entry {
	switch {
	case s.removing && found == nil:
		return nil
	case s.entry.Actual == nil || s.drains.Len() == 0:
		return s.entry.Actual
	}
	e := *s.entry.Actual
	e.Destinations = filter(e.Destinations, func(d ipvs.DestinationEntry) bool {
		return !s.hasDrain(d.Addr) || plan.DestinationAt(found, d.Addr) != nil
	})
	return &e
}

// useSysctls stores the kernel's settings, which other programs may change at any time. A change requests a decision,
// because the settings determine whether a server can stay in the table with weight 0.
func (s *service) useSysctls(sysctls hostcheck.Sysctls) {
	if s.entry.Sysctls != sysctls {
		s.entry.Sysctls = sysctls
		s.env.changes.add(s, inputChanged)
	}
}

// detectDrift reports the changes that other programs have made to a service that we own. The current cycle reverts
// them.
func (s *service) detectDrift(expected, found *ipvs.Entry, now time.Time) {
	drift := s.entry.RecordDrift(expected, found, s.env.log, s.decl.Name, now)
	if len(drift) == 0 {
		return
	}
	repairs := plan.Plan(plan.TableOf(found), plan.TableOf(expected))
	s.env.events.record(event{kind: model.EventDrift, service: s, drift: drift, changes: plan.StepLines(repairs)})
}
