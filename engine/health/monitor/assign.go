package monitor

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// BeginAssign starts a series of calls to [Set.Assign], and the returned function ends it.
//
// If newConfig is true, the series must cover all servers of a new version of the policy, and the returned function
// stops the monitors that no server declares. Otherwise the series only adds or changes some servers.
func (s *Set) BeginAssign(newConfig bool) (done func()) {
	s.shareable = newSharingIndex()
	if newConfig {
		// The index starts empty, because only monitors that the new version has declared may be shared.
		return s.stopUndeclared
	}
	for _, m := range s.all {
		s.shareable.add(m, m.addr())
	}
	return func() { s.shareable = sharingIndex{} }
}

func (s *Set) stopUndeclared() {
	s.shareable = sharingIndex{}
	for i := 0; i < len(s.all); {
		m := s.all[i]
		if s.isDeclared(m) {
			i++
			continue
		}
		s.lasting.end(m)
		// This moves the last monitor to position i, which must therefore be examined again.
		s.stop(m)
	}
	s.polling.abortStopped()
}

// isDeclared reports whether the current version of the policy has declared the check of a monitor so far.
func (s *Set) isDeclared(m *Monitor) bool { return m.generation == s.generation }

// Assign returns a monitor for each check of a server. The monitors that the server had before keep their history if
// their checks are declared again. A new check starts in the given state, which is that of the server, so that adding a
// check does not by itself take the server up or down.
func (s *Set) Assign(server Server, before []*Monitor, state model.State, now time.Time) []*Monitor {
	declared := server.Declared().Checks
	monitors := make([]*Monitor, len(declared))
	for i := range declared {
		check := &declared[i]
		old := s.findMonitor(before, historyID(check))
		monitors[i] = s.monitorFor(server, check, old, state, now)

		// The earlier checks keep the server down until it has recovered. One that has never failed must not prolong
		// that by its own rise, which takes hours if it runs rarely.
		if old == nil && monitors[i].isDownOnlyWithServer() && continuesAll(before, declared) {
			monitors[i].health = model.StartHealth(model.InitialDown)
		}
	}
	return monitors
}

// isDownOnlyWithServer reports whether a check is down although neither a result nor its declaration says so.
func (m *Monitor) isDownOnlyWithServer() bool {
	return m.health.State == model.StateDown && m.last == nil && !m.isPassive()
}

// continuesAll reports whether a server had checks, and declares each of them again.
func continuesAll(before []*Monitor, declared []model.Check) bool {
	isDropped := func(m *Monitor) bool {
		return !slices.ContainsFunc(declared, func(check model.Check) bool { return historyID(&check) == m.SavedID() })
	}
	return len(before) > 0 && !slices.ContainsFunc(before, isDropped)
}

// findMonitor returns the monitor with a [historyID], or nil. If a server has the same check twice, it prefers the first
// monitor that has not been reused yet.
func (s *Set) findMonitor(monitors []*Monitor, id string) *Monitor {
	var found *Monitor
	for _, m := range monitors {
		if historyID(m.check) != id {
			continue
		}
		if !s.isDeclared(m) {
			return m
		}
		found = cmp.Or(found, m)
	}
	return found
}

// monitorFor returns the monitor for one check of a server. In order of preference, that is a monitor that the server
// can share, its old monitor, or a new one. The argument old is nil if the server did not have the check.
func (s *Set) monitorFor(server Server, check *model.Check, old *Monitor, state model.State, now time.Time) *Monitor {
	shared := s.shareable.find(check, server.Declared().Destination.Addr)
	if shared != nil && !shared.stopped && !shared.assumesOpposite(old, state) {
		shared.servers = append(shared.servers, server)

		// The new server may be this one, or an earlier one for which the monitor was made.
		hasNewServer := old == nil || !shared.hasResult
		if !shared.hasResult && shared != old {
			s.inherit(shared, old, state, now)
		}
		if hasNewServer && shared.mayNotRunSoon() {
			shared.RunNow()
		}
		return shared
	}

	if old != nil && !s.isDeclared(old) && !old.runsWithOtherTimeout(check) {
		s.reuseMonitor(old, server, check, now)
		s.shareable.add(old, old.addr())
		return old
	}

	m := s.newMonitor(server, check, now)
	s.inherit(m, old, state, now)
	if old == nil {
		s.bringForward(m, now)
	}
	s.shareable.add(m, m.addr())
	return m
}

// runsWithOtherTimeout reports whether a run would outlast the reload, although the check has a new timeout. A new
// monitor then takes over the history, so that the run ends with this one.
func (m *Monitor) runsWithOtherTimeout(check *model.Check) bool {
	return m.hasLastingRun && m.check.Timeout != check.Timeout
}

// mayNotRunSoon reports whether the next run may be days away, because the check has had its first result and then
// follows the time of day, or is left to other directors.
func (m *Monitor) mayNotRunSoon() bool {
	isSpared := m.voting != nil && m.voting.isSpared
	runsRarely := m.isCron() || isSpared
	return m.hasResult && runsRarely
}

// assumesOpposite reports whether m has started as up for another server while this one needs it to start as down, or
// the reverse, and no result says who is right. The servers then share the check only from a later reload on. The
// arguments are those of [Set.inherit].
func (m *Monitor) assumesOpposite(old *Monitor, state model.State) bool {
	hasEvidence := m.hasResult
	if old != nil {
		hasEvidence = hasEvidence || old.hasResult
		state = old.health.State
	}
	bothAreKnown := state != model.StateUnknown && m.health.State != model.StateUnknown
	return !hasEvidence && bothAreKnown && state != m.health.State
}

// newMonitor adds a monitor to the set, and schedules its first run.
func (s *Set) newMonitor(server Server, check *model.Check, now time.Time) *Monitor {
	m := &Monitor{
		check:      check,
		servers:    []Server{server},
		generation: s.generation,
		usesPoller: s.canPoll(check.Probe),
		setIndex:   int32(len(s.all)),
	}
	s.all = append(s.all, m)

	if initial := model.StartHealth(check.Initial); initial.State != model.StateUnknown {
		m.assumeHealth(initial, "assumed "+initial.State.String()+" until its first result")
	}

	// The phase of a shared check must not depend on which virtual server happens to declare it first.
	serviceName := ""
	if !check.Shared {
		serviceName = server.Service().Spec.ServiceKey.String()
	}
	m.phase = schedule.Phase(serviceName, m.addr().String(), check.ID)
	if m.isPassive() {
		s.Queue.Schedule(m, now.Add(check.ReportTimeout()))
	} else {
		s.Queue.Schedule(m, m.schedule().First(now))
	}

	s.applyDeclaration(m, now)
	return m
}

// reuseMonitor gives a monitor the new declaration of the same check. Other servers that shared the monitor are
// dropped, and join it again if they still declare the check.
func (s *Set) reuseMonitor(m *Monitor, server Server, check *model.Check, now time.Time) {
	oldCheck := m.check
	m.check = check
	m.generation = s.generation
	m.usesPoller = s.canPoll(check.Probe)
	clear(m.servers)
	m.servers = append(m.servers[:0], server)
	m.adaptHealthFrom(oldCheck.Limits)

	if m.hasLastingRun {
		// The result of that run schedules the next one.
		m.restartSchedule(now)
	} else {
		s.scheduleAfterReload(m, oldCheck, now)
	}
	s.applyDeclaration(m, now)
}

// scheduleAfterReload schedules the next run of a monitor that has run its check as oldCheck until now.
func (s *Set) scheduleAfterReload(m *Monitor, oldCheck *model.Check, now time.Time) {
	m.rerunRequested = false

	// The times of a cron check may have changed even if its next run stays, because that run may be a retry.
	due := s.dueAfterReload(m, m, oldCheck, now)
	hasCronTime := m.isCron() && m.scheduledAt.After(now)
	if hasCronTime || due != s.Queue.When(m) {
		m.restartSchedule(now)
	}
	s.Queue.Schedule(m, due)
}

// applyDeclaration updates everything outside the schedule that depends on how a check is declared.
func (s *Set) applyDeclaration(m *Monitor, now time.Time) {
	m.updateLocal(s.localAddrs)
	s.watchFiles(m)
	s.updateVoting(m, now)
}

// adaptHealthFrom converts the progress towards another state if a reload has changed the rise and fall limits.
func (m *Monitor) adaptHealthFrom(oldLimits model.HealthLimits) {
	if !m.check.Limits.Equal(oldLimits) {
		m.health = m.health.WithLimits(m.check.Limits)
	}
}

// inherit gives m, which has no results yet, the history of the monitor that ran the same check for the server before.
// If there was none (old is nil), m starts in the state of the server.
func (s *Set) inherit(m, old *Monitor, state model.State, now time.Time) {
	if old == nil {
		if state != model.StateUnknown {
			m.health = model.Health{State: state}
		}
		return
	}

	m.copyHistory(old)
	m.adaptHealthFrom(old.check.Limits)
	m.restartSchedule(now)
	s.Queue.Schedule(m, s.dueAfterReload(m, old, old.check, now))
	if old.voting != nil {
		s.resumeFromVerdict(m, old.verdict(), now)
	}
}

func (m *Monitor) copyHistory(old *Monitor) {
	m.health = old.health
	m.worsening = old.worsening
	m.recent = old.recent
	m.advice = old.advice
	m.last = old.last
	m.failures = old.failures.clone()
	m.lastRun = old.lastRun
	m.outage = old.outage
	m.resultIgnored = old.resultIgnored
	m.runs = old.runs
	m.errors = old.errors
	m.retries = old.retries
	m.hasResult = old.hasResult
}

// dueAfterReload returns when m runs next after a reload. Before the reload, the monitor old ran the check as oldCheck;
// old and m may be the same. If the interval is unchanged, the next run keeps its time, and otherwise it happens soon.
//
// A first run is never postponed, and a cancelled run is repeated immediately. Otherwise frequent reloads could keep a
// check from ever finishing.
func (s *Set) dueAfterReload(m, old *Monitor, oldCheck *model.Check, now time.Time) time.Time {
	interval, hasInterval := m.check.Schedule.(schedule.Every)
	oldInterval, hadInterval := oldCheck.Schedule.(schedule.Every)
	hasIntervalChanged := hasInterval != hadInterval || interval != oldInterval
	switch {
	case m.isPassive():
		return s.Queue.When(old)
	case !old.isQueued():
		return now
	case !old.hasResult:
		return schedule.Earliest(s.Queue.When(old), m.schedule().First(now))
	case hasIntervalChanged, m.hasNewIntervalForState(oldCheck):
		return m.schedule().First(now)
	case hasInterval:
		return s.Queue.When(old)
	}
	return s.cronDueAfterReload(m, old, oldCheck, now)
}

// hasNewIntervalForState reports whether a reload has changed the Fast or Slow interval while it applies.
func (m *Monitor) hasNewIntervalForState(oldCheck *model.Check) bool {
	hasNewFast := m.isContradicted() && m.check.Fast > 0 && m.check.Fast != oldCheck.Fast
	hasNewSlow := m.health.State == model.StateDown && m.check.Slow != oldCheck.Slow
	return hasNewFast || hasNewSlow
}

// Release stops the monitors of a server, except for those that other servers share.
func (s *Set) Release(server Server, monitors []*Monitor) {
	isReleased := func(other Server) bool { return other == server }
	isRemaining := func(other Server) bool { return other != server }
	for _, m := range monitors {
		if m.stopped {
			continue
		}
		if slices.ContainsFunc(m.servers, isRemaining) {
			m.servers = slices.DeleteFunc(m.servers, isReleased)
		} else {
			s.stop(m)
		}
	}
}

// stop removes a monitor from the set, and moves the last monitor to its position.
func (s *Set) stop(m *Monitor) {
	lastIndex := len(s.all) - 1
	moved := s.all[lastIndex]
	moved.setIndex = m.setIndex
	s.all[m.setIndex] = moved
	s.all = slices.Delete(s.all, lastIndex, lastIndex+1)

	m.stopped = true
	delete(s.upBeforeStart, m)
	delete(s.early, m)
	s.unwatchFiles(m)
	s.updateVoting(m, time.Now())
	s.Queue.Remove(m)
}
