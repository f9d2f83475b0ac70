package control

import (
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// readBatchSize is how many services one cycle reads from the kernel during a resync. It is small enough that the
// services are requested individually, without listing the whole table.
const readBatchSize = 64

// A kernelReader tracks which of a loop's services are due to be read from the kernel. Other services are never read.
type kernelReader struct {
	// allRequested makes the next cycle read all services.
	allRequested bool
	// later holds the services that the current resync has yet to read, one batch in each cycle.
	later []ipvs.ServiceKey
	// sysctls holds the kernel's settings, which are read only once for all batches of a resync.
	sysctls hostcheck.Sysctls
	// problem says why the last reading failed. It is empty after a success.
	problem string
}

// hasMore reports whether the next cycle should begin immediately to continue reading.
func (r *kernelReader) hasMore() bool { return r.allRequested || len(r.later) > 0 }

// readKernel reads services at the beginning of a cycle.
func (l *loop) readKernel() {
	switch {
	case l.reader.allRequested:
		l.readAll()
	case l.drainPoll.isDue:
		l.readDrains()
	case len(l.reader.later) > 0:
		l.readNext()
	}

	var keys []ipvs.ServiceKey
	for s := range l.changes.needing(stepDecide) {
		if s.needsFreshCounters() {
			keys = append(keys, s.key())
		}
	}
	l.readKeys(keys)
}

// needsFreshCounters reports whether the policy function is about to decide on a member that is down, and may have got
// clients since the last reading. A function that lets connections finish would otherwise cut those.
func (s *service) needsFreshCounters() bool {
	// While a service is starting, its decision stays due, but waits for the first results.
	isAboutToDecide := s.decl.Decider != nil && s.isDecisionDue() && s.phase != phaseStarting
	if !isAboutToDecide || s.kernelError != "" {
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

// readAll reads all our services.
func (l *loop) readAll() {
	// This reading satisfies all other requests, so they are dropped. The problem stays, so that it is not logged
	// again.
	l.reader = kernelReader{problem: l.reader.problem}
	l.drainPoll.isDue = false
	l.readKeys(l.keys())
}

// keys returns the keys of all our services.
func (l *loop) keys() []ipvs.ServiceKey {
	keys := make([]ipvs.ServiceKey, 0, len(l.services.declared)+len(l.services.removing))
	for key := range l.services.all() {
		keys = append(keys, key)
	}
	return keys
}

// startResync schedules a reading of all services. If there are many, they are read in batches, so that checks and
// reloads need not wait for thousands of them.
func (l *loop) startResync() {
	count := len(l.services.declared) + len(l.services.removing)
	switch {
	case count <= readBatchSize || l.reader.problem != "":
		l.reader.allRequested = true
	case len(l.reader.later) == 0:
		l.reader.later = l.keys()
		l.reader.sysctls = hostcheck.ReadSysctls(l.kernel)
	}
}

// readNext reads the next batch of a resync. If that fails, it abandons the resync.
func (l *loop) readNext() {
	keys := make([]ipvs.ServiceKey, 0, readBatchSize)
	for len(l.reader.later) > 0 && len(keys) < readBatchSize {
		if key := l.reader.later[0]; l.services.find(key) != nil {
			keys = append(keys, key)
		}
		l.reader.later = l.reader.later[1:]
	}
	ok := l.readKeys(keys)
	if !ok {
		l.reader.later = nil
	}
}

// readAfterReload reads the kernel for a new config. New and failing services are read now. The others are read after
// the cycle, because their entries are already known and the reload need not wait for them.
func (l *loop) readAfterReload() {
	if l.config.generation == 1 || l.reader.problem != "" {
		l.reader.allRequested = true
		return
	}
	var keys []ipvs.ServiceKey
	for key, s := range l.services.all() {
		if !s.isManaged() || s.kernelError != "" {
			keys = append(keys, key)
		}
	}
	ok := l.readKeys(keys)
	if ok {
		l.afterCycle = append(l.afterCycle, l.startResync)
	}
}

// readKeys reads some services from the kernel and acts on the result. It returns false if the reading failed.
func (l *loop) readKeys(keys []ipvs.ServiceKey) (ok bool) {
	if len(keys) == 0 {
		return true
	}
	// A monitor is a service that only runs checks, and has no entry in the kernel.
	inKernel := filter(keys, func(key ipvs.ServiceKey) bool { return !key.IsMonitor() })
	var table ipvs.Table
	if len(inKernel) > 0 {
		var err error
		table, err = l.readTable(inKernel...)
		if err != nil {
			l.readingFailed(err)
			return false
		}
	}

	if l.reader.problem != "" {
		l.log.Info("IPVS table can be read again")
	}
	l.reader.problem = ""
	l.applyReading(keys, table)
	return true
}

// readingFailed records why the kernel could not be read, with each service, and logs it once.
func (l *loop) readingFailed(err error) {
	if l.reader.problem != err.Error() {
		l.log.Error("cannot read the IPVS table; will retry", "every", l.paths.ResyncInterval, "err", err)
	}
	l.reader.problem = err.Error()
	for _, s := range l.services.all() {
		s.kernelError = l.reader.problem
		l.changes.add(s, rotationChanged)
	}
}

// applyReading passes each of some services its entry from a reading of the kernel.
func (l *loop) applyReading(keys []ipvs.ServiceKey, table ipvs.Table) {
	entries := make(map[ipvs.ServiceKey]*ipvs.Entry, len(table))
	for _, e := range table {
		// This points to a copy, so that a service that keeps its entry does not keep the whole table in memory.
		entries[e.ServiceKey] = &e
	}
	// While a resync has batches left, the settings that it read at its start are used.
	sysctls := l.reader.sysctls
	if len(l.reader.later) == 0 {
		sysctls = hostcheck.ReadSysctls(l.kernel)
	}

	now := time.Now()
	for _, key := range keys {
		s := l.services.find(key)
		s.useSysctls(sysctls)
		l.applyEntry(s, entries[key], now)
	}
}

// applyEntry acts on the entry that was read for a service, which is nil if the kernel has none. It adopts a new
// service, reports changes by other programs, and ends the drains whose connections have finished.
func (l *loop) applyEntry(s *service, entry *ipvs.Entry, now time.Time) {
	s.history.Observe(entry, now)
	if plan.NeedsHashOrder(s.decl.Spec) {
		// A reading does not show the order of the destinations, so sortDestinations has to check it each time.
		l.changes.add(s, rotationChanged)
	}
	if l.paces.waits(s) {
		// The wait depends on the rate of connections.
		l.changes.add(s, rotationChanged)
	}
	if s.isStable() && plan.SameSettings(s.actual, entry) {
		changed := s.setActual(entry)
		if changed {
			l.changes.add(s, countersChanged)
		}
		return
	}

	previous := s.actual
	switch {
	case l.isForeign(s, entry):
		l.ignoreForeign(s)
		return
	case !s.isManaged():
		l.adopt(s, entry, now)
	case !s.uncertain:
		// If the outcome of our last change is unknown, a difference may be our own work and is not reported.
		s.detectDrift(s.expected(entry), entry, now)
	}
	s.setActual(entry)
	s.kernelError = ""
	s.endDoubts()
	s.drains.Observe(previous, s.actual, s.mustLoseClients, s.isSticky(), now)
	// A server that is down already causes no decision when it falls silent.
	s.updateGraces(now)
	s.warnSticky()
	s.retainInRotation()
	l.changes.add(s, rotationChanged)
}

// isStable reports whether nothing is in progress for a service, so that an unchanged reading needs no action.
func (s *service) isStable() bool {
	return s.isManaged() && !s.removing && s.kernelError == "" && s.drains.Len() == 0 && s.interference == nil
}

// setActual stores the kernel's entry for a service, and reports whether it has changed.
func (s *service) setActual(e *ipvs.Entry) (changed bool) {
	changed = s.storeReading(e)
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
	case s.actual == nil || s.drains.Len() == 0:
		return s.actual
	}
	e := *s.actual
	e.Destinations = filter(e.Destinations, func(d ipvs.DestinationEntry) bool {
		return !s.hasDrain(d.Addr) || plan.DestinationAt(found, d.Addr) != nil
	})
	return &e
}

// readRetryDelay returns how long a check should wait before it looks again whether its service has been read from the
// kernel. Checks do not run before that.
func (l *loop) readRetryDelay() time.Duration {
	if l.reader.allRequested {
		return batchInterval
	}
	return time.Second
}

// readDrains reads the services with draining destinations, and stops polling if there are none.
func (l *loop) readDrains() {
	l.drainPoll.isDue = false
	var keys []ipvs.ServiceKey
	for key, s := range l.services.all() {
		if s.drains.Len() > 0 {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		l.drainPoll.stop()
		return
	}
	started := time.Now()
	l.readKeys(keys)
	l.drainPoll.rest(started)
}

// useSysctls stores the kernel's settings, which other programs may change at any time. A change requests a decision,
// because the settings determine whether a server can stay in the table with weight 0.
func (s *service) useSysctls(sysctls hostcheck.Sysctls) {
	if s.sysctls != sysctls {
		s.sysctls = sysctls
		s.env.changes.add(s, inputChanged)
	}
}

// detectDrift reports the changes that other programs have made to a service that we own. The current cycle reverts
// them.
func (s *service) detectDrift(expected, found *ipvs.Entry, now time.Time) {
	drift := plan.Differences(expected, found)
	s.interference = s.interference.after(drift, s.env.log, s.decl.Name, now)
	if len(drift) == 0 {
		return
	}
	repairs := plan.Plan(plan.TableOf(found), plan.TableOf(expected))
	s.env.events.record(event{kind: model.EventDrift, service: s, drift: drift, changes: plan.StepLines(repairs)})
}
