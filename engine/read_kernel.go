package engine

import (
	"slices"
	"time"

	"luavs/engine/drain"
	"luavs/engine/hint"
	"luavs/engine/internal/hashorder"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/ipvs"
)

// readAtOnce is how many services are read at once while other work waits. For so few, the kernel
// need not list the whole table.
const readAtOnce = 64

// kernelReader says which of our services are to be read from the kernel. Services of others are not
// read.
type kernelReader struct {
	all      bool              // all services, at the beginning of the next cycle
	draining bool              // services with draining destinations, at the beginning of the next cycle
	later    []ipvs.ServiceKey // the rest of a resync, some in each cycle
	sysctls  hint.Sysctls      // read once for a resync
	problem  string            // why the last reading failed; empty if it did not
}

// hasMore reports whether the next cycle is to begin at once, to go on reading.
func (r *kernelReader) hasMore() bool { return r.all || len(r.later) > 0 }

// readKernel reads services at the beginning of a cycle.
func (l *loop) readKernel() {
	switch {
	case l.reader.all:
		l.readAll()
	case l.reader.draining:
		l.readDrains()
	case len(l.reader.later) > 0:
		l.readNext()
	}
}

// readAll reads all our services.
func (l *loop) readAll() {
	l.reader = kernelReader{problem: l.reader.problem}
	if keys := l.keys(); len(keys) > 0 {
		l.readKeys(keys)
	}
}

// keys returns the keys of all our services.
func (l *loop) keys() []ipvs.ServiceKey {
	keys := make([]ipvs.ServiceKey, 0, len(l.services.declared)+len(l.services.removing))
	for key := range l.services.all() {
		keys = append(keys, key)
	}
	return keys
}

// startResync has all our services read. If there are many, each cycle reads some of them, so that
// checks and reloads need not wait for thousands.
func (l *loop) startResync() {
	switch {
	case len(l.services.declared)+len(l.services.removing) <= readAtOnce || l.reader.problem != "":
		l.reader.all = true
	case len(l.reader.later) == 0:
		l.reader.later, l.reader.sysctls = l.keys(), hint.Read(l.kernel)
	}
}

// readNext reads the next services of a resync.
func (l *loop) readNext() {
	keys := make([]ipvs.ServiceKey, 0, readAtOnce)
	for len(l.reader.later) > 0 && len(keys) < readAtOnce {
		if key := l.reader.later[0]; l.services.find(key) != nil {
			keys = append(keys, key)
		}
		l.reader.later = l.reader.later[1:]
	}
	if len(keys) > 0 && !l.readKeys(keys) {
		l.reader.later = nil
	}
}

// readAfterReload reads the kernel for a new config: new services now, and all others after the
// cycle, because what the kernel holds of them is known.
func (l *loop) readAfterReload() {
	if l.config.generation == 1 || l.reader.problem != "" {
		l.reader.all = true
		return
	}
	var keys []ipvs.ServiceKey
	for key, s := range l.services.all() {
		if !s.isRead() || s.kernelError != "" {
			keys = append(keys, key)
		}
	}
	if len(keys) > 0 && !l.readKeys(keys) {
		return
	}
	l.afterCycle = append(l.afterCycle, l.startResync)
}

// readKeys reads some services from the kernel, and reports whether that succeeded.
func (l *loop) readKeys(keys []ipvs.ServiceKey) bool {
	var table ipvs.Table
	var err error
	if asked := slices.DeleteFunc(slices.Clone(keys), ipvs.ServiceKey.IsMonitor); len(asked) > 0 {
		table, err = l.table.Table(asked...)
	}
	if err != nil {
		l.readingFailed(err)
		return false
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

// applyReading stores a reading of some services, and acts on what is new: services are adopted,
// drift is reported, and drains whose connections have ended are finished.
func (l *loop) applyReading(keys []ipvs.ServiceKey, table ipvs.Table) {
	actual := make(map[ipvs.ServiceKey]*ipvs.Entry, len(table))
	for _, e := range table {
		actual[e.ServiceKey] = &e // and not all of the table with it
	}
	now, sysctls := time.Now(), l.reader.sysctls
	if len(l.reader.later) == 0 {
		sysctls = hint.Read(l.kernel)
	}
	for _, key := range keys {
		s := l.services.find(key)
		l.useSysctls(s, sysctls)
		s.history.Observe(actual[key], now)
		if hashorder.Matters(s.decl.Spec) {
			l.changes.add(s, rotationChanged) // a reading does not show the order, see sortDestinations
		}
		was := s.actual
		if s.isStable() && plan.SameSettings(s.actual, actual[key]) {
			if s.setActual(actual[key]) {
				l.changes.add(s, countersChanged)
			}
			continue
		}
		switch {
		case l.isForeign(s, actual[key]):
			l.ignoreForeign(s)
			continue
		case !s.isRead():
			l.adopt(s, actual[key], now)
		case !s.uncertain:
			l.detectDrift(s, s.expected(actual[key]), actual[key], now)
		}
		s.setActual(actual[key])
		s.kernelError, s.uncertain = "", false
		s.drains.Observe(was, s.actual, s.cannotServe, s.isSticky(), now)
		l.warnSticky(s)
		l.retainInRotation(s)
		l.changes.add(s, rotationChanged)
	}
}

// isStable reports whether nothing of a service is under way, so that a reading without changes
// needs no action.
func (s *service) isStable() bool {
	return s.isRead() && !s.removing && s.kernelError == "" && s.drains.Len() == 0 && s.interference == nil
}

// setActual stores what the kernel holds of a service, and reports whether that has changed.
func (s *service) setActual(e *ipvs.Entry) (news bool) {
	if !s.observe(e) {
		return false
	}
	for _, srv := range s.servers {
		srv.DropView()
	}
	return true
}

// expected returns what a reading should find if there is no drift: the last reading, without
// draining destinations that are gone. It is no drift if others delete those, or a service that is
// being removed.
func (s *service) expected(held *ipvs.Entry) *ipvs.Entry {
	switch {
	case s.removing && held == nil:
		return nil
	case s.actual == nil || s.drains.Len() == 0:
		return s.actual
	}
	e := *s.actual
	e.Destinations = slices.DeleteFunc(slices.Clone(e.Destinations), func(d ipvs.DestinationEntry) bool {
		return s.drains.StateOf(d.Addr) != drain.InRotation && plan.DestinationAt(held, d.Addr) == nil
	})
	return &e
}

// untilRead returns when monitors may try again whether their services were read.
func (l *loop) untilRead() time.Duration {
	if l.reader.all {
		return batchInterval
	}
	return time.Second
}

// drainShare limits the readings of draining services to a twentieth of the loop's time, in case
// there are thousands.
const drainShare = 20

// readDrains reads the services with draining destinations.
func (l *loop) readDrains() {
	l.reader.draining = false
	var keys []ipvs.ServiceKey
	for key, s := range l.services.all() {
		if s.drains.Len() > 0 {
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		l.queue.Remove(&l.drainsDue)
		return
	}
	started := time.Now()
	l.readKeys(keys)
	now := time.Now()
	l.queue.Schedule(&l.drainsDue, now.Add(max(drainEvery, drainShare*now.Sub(started))))
}

// useSysctls applies the variables of the kernel as they were just read. Others may change them at any
// time.
func (l *loop) useSysctls(s *service, now hint.Sysctls) {
	if s.sysctls != now {
		s.sysctls = now
		l.changes.add(s, inputChanged) // other servers may stay with weight 0
	}
}

// detectDrift reports the changes that other programs made to a service we own. The present cycle
// restores it.
func (l *loop) detectDrift(s *service, left, found *ipvs.Entry, now time.Time) {
	drift := plan.Differences(left, found)
	s.interference = s.interference.after(drift, l.log, s.decl.Name, now)
	if len(drift) > 0 {
		l.events.record(event{kind: model.EventDrift, service: s, drift: drift, changes: plan.StepLines(plan.Plan(plan.TableOf(found), plan.TableOf(left)))})
	}
}
