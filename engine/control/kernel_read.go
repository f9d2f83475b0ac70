package control

import (
	"slices"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/plan"
)

// The loop reads only its own services: all at each resync, those with drains every second, and others when a decision or
// a retry needs them. Each reading replaces what the loop knew of an entry.

// readBatchSize is how many services one cycle reads from the kernel during a resync. It is small enough that the
// services are requested individually, without listing the whole table.
const readBatchSize = 64

// A kernelReader reads a loop's services from the kernel when they are due. Other services are never read.
type kernelReader struct {
	env      *serviceEnv
	services *serviceSet
	kernel   plan.Kernel
	// resyncInterval is how soon a failed reading is repeated.
	resyncInterval time.Duration
	// onEntry gets each service that was read, with its entry or nil.
	onEntry func(*service, *ipvs.Entry, time.Time)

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

// readDue reads the services that are due, at the beginning of a cycle.
func (r *kernelReader) readDue() {
	switch {
	case r.allRequested:
		r.readAll()
	case r.env.drainPoll.isDue:
		r.readDrains()
	case len(r.later) > 0:
		r.readNext()
	}

	var keys []ipvs.ServiceKey
	for s := range r.env.changes.needing(stepDecide) {
		if s.needsFreshCounters() {
			keys = append(keys, s.key())
		}
	}
	r.readKeys(keys)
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
func (r *kernelReader) readAll() {
	// This reading satisfies all other requests, so they are dropped.
	r.allRequested = false
	r.later = nil
	r.env.drainPoll.isDue = false
	r.readKeys(r.services.keys())
}

// startResync schedules a reading of all services. If there are many, they are read in batches, so that checks and
// reloads need not wait for thousands of them.
func (r *kernelReader) startResync() {
	count := len(r.services.declared) + len(r.services.removing)
	switch {
	case count <= readBatchSize || r.problem != "":
		r.allRequested = true
	case len(r.later) == 0:
		r.later = r.services.keys()
		r.sysctls = hostcheck.ReadSysctls(r.kernel)
	}
}

// readNext reads the next batch of a resync. If that fails, it abandons the resync.
func (r *kernelReader) readNext() {
	keys := make([]ipvs.ServiceKey, 0, readBatchSize)
	for len(r.later) > 0 && len(keys) < readBatchSize {
		if key := r.later[0]; r.services.find(key) != nil {
			keys = append(keys, key)
		}
		r.later = r.later[1:]
	}
	ok := r.readKeys(keys)
	if !ok {
		r.later = nil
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
	ok := l.reader.readKeys(keys)
	if ok {
		l.afterCycle = append(l.afterCycle, l.reader.startResync)
	}
}

// readKeys reads some services from the kernel and acts on the result. It returns false if the reading failed.
func (r *kernelReader) readKeys(keys []ipvs.ServiceKey) (ok bool) {
	if len(keys) == 0 {
		return true
	}
	// A monitor is a service that only runs checks, and has no entry in the kernel.
	inKernel := filter(keys, func(key ipvs.ServiceKey) bool { return !key.IsMonitor() })
	var table ipvs.Table
	if len(inKernel) > 0 {
		var err error
		table, err = r.env.readTable(inKernel...)
		if err != nil {
			r.readingFailed(err)
			return false
		}
	}

	if r.problem != "" {
		r.env.log.Info("IPVS table can be read again")
	}
	r.problem = ""
	r.applyReading(keys, table)
	return true
}

// readingFailed records why the kernel could not be read, with each service, and logs it once.
func (r *kernelReader) readingFailed(err error) {
	if r.problem != err.Error() {
		r.env.log.Error("cannot read the IPVS table; will retry", "every", r.resyncInterval, "err", err,
			"fix", "run modprobe ip_vs, or grant CAP_NET_ADMIN")
	}
	r.problem = err.Error()
	for _, s := range r.services.all() {
		s.kernelError = r.problem
		r.env.changes.add(s, rotationChanged)
	}
}

// applyReading passes each of some services its entry from a reading of the kernel.
func (r *kernelReader) applyReading(keys []ipvs.ServiceKey, table ipvs.Table) {
	entries := make(map[ipvs.ServiceKey]*ipvs.Entry, len(table))
	for _, e := range table {
		// This points to a copy, so that a service that keeps its entry does not keep the whole table in memory.
		entries[e.ServiceKey] = &e
	}
	// While a resync has batches left, the settings that it read at its start are used.
	sysctls := r.sysctls
	if len(r.later) == 0 {
		sysctls = hostcheck.ReadSysctls(r.kernel)
	}

	now := time.Now()
	for _, key := range keys {
		s := r.services.find(key)
		s.useSysctls(sysctls)
		r.onEntry(s, entries[key], now)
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
func (r *kernelReader) readRetryDelay() time.Duration {
	if r.allRequested {
		return batchInterval
	}
	return time.Second
}

// readDrains reads the services with draining destinations, and stops polling if there are none.
func (r *kernelReader) readDrains() {
	r.env.drainPoll.isDue = false
	var keys []ipvs.ServiceKey
	for key, s := range r.services.all() {
		if s.drains.Len() > 0 {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		r.env.drainPoll.stop()
		return
	}
	started := time.Now()
	r.readKeys(keys)
	r.env.drainPoll.rest(started)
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

const (
	// drainPollInterval is how often the connections of draining destinations are read.
	drainPollInterval = time.Second

	// After reading the draining services, the loop waits at least drainReadRestFactor times as long as the reading
	// took. That bounds the share of the loop's time that these readings take, in case there are thousands of services.
	drainReadRestFactor = 20
)

// A drainPoll says when to read the connection counts of draining destinations. One serves all services of a loop.
type drainPoll struct {
	queue *schedule.Queue
	timer schedule.Func
	// isDue makes the next cycle read the services with draining destinations.
	isDue bool
}

// start begins to poll, unless that has begun. The [kernelReader] stops it when no drain is left.
func (p *drainPoll) start(now time.Time) {
	isScheduled := p.timer.Index().Taken()
	if isScheduled {
		return
	}
	p.timer.Run = func(now time.Time) {
		p.isDue = true
		p.queue.Schedule(&p.timer, now.Add(drainPollInterval))
	}
	p.queue.Schedule(&p.timer, now.Add(drainPollInterval))
}

// rest schedules the next poll after a reading that has just ended.
func (p *drainPoll) rest(readingStarted time.Time) {
	now := time.Now()
	interval := max(drainPollInterval, drainReadRestFactor*now.Sub(readingStarted))
	p.queue.Schedule(&p.timer, now.Add(interval))
}

func (p *drainPoll) stop() { p.queue.Remove(&p.timer) }
