package faults

import (
	"slices"
	"time"
)

// A run that drains a server in order to work on it must notice what happens in between. The search takes the first
// call that the run makes after waiting as its work. It then disturbs the drain, and looks whether the run still makes
// that call.

const (
	// drainDelay is how long after the start of a drain it is disturbed. Calls before then only announce the drain.
	drainDelay = 2 * time.Second

	// minDrainTime is how long the connections of the drained server last at least.
	minDrainTime = time.Minute

	// workDelay is how much later a run may do its work if its drain is disturbed.
	workDelay = 2 * minDrainTime
)

// A drainTrial is a scenario in which a run waits for a drain, and then does its work.
type drainTrial struct {
	scenario
	drain Drain
	work  Call

	// isRepair is true if the drain follows a failure. A server that has failed may be repaired even if it is the last.
	isRepair bool

	// The drain is disturbed at disturbedAt, and the connections of the server end at idleAt.
	disturbedAt, idleAt time.Duration
}

// newDrains returns a trial, which has yet to be prepared, for each drain that an outcome is the first to have.
func (s *Search) newDrains(sc scenario, out Outcome) (trials []drainTrial) {
	for _, drain := range out.Drains {
		if s.isNew("drain", drain.Position, false) {
			trials = append(trials, drainTrial{scenario: sc, drain: drain, isRepair: out.SawFailure})
		}
	}
	return trials
}

// searchForHints follows a search that has ended without an error. An error here, such as a scenario that takes too much
// real time, is only a hint as well.
func (s *Search) searchForHints() {
	s.examineDrains()
	if s.err != nil {
		s.hint("the search of disturbed drains ended early: %v", s.err)
		s.err = nil
	}
}

// examineDrains adds a hint for each disturbance of a drain that does not prevent its work. It runs last, so that its
// scenarios cannot use up the limit of the search for faults.
func (s *Search) examineDrains() {
	for _, seen := range s.drains[:min(len(s.drains), maxFindings)] {
		trial, hasWork := s.prepare(seen)
		if !hasWork {
			continue
		}
		if s.worksAfterResume(trial) {
			s.addDrainHint(trial, "an operator resumes the server and later drains it")
		}
		if !trial.isRepair && s.worksOnLastServer(trial) {
			s.addDrainHint(trial, "all other servers fail meanwhile")
		}
	}
}

func (s *Search) addDrainHint(t drainTrial, disturbance string) {
	s.hint("after its drain of %s at %s, the policy still calls %s %s if %s; drain with wait = true, which raises an error instead",
		t.drain.Server, t.drain.Position, t.work.Name, t.work.Destination, disturbance)
}

// prepare gives the drained server connections that outlast the detection of a failure, and finds the work.
func (s *Search) prepare(t drainTrial) (_ drainTrial, hasWork bool) {
	drain := t.drain
	drainTime := max(minDrainTime, s.detectionTime(s.serviceOf(drain)))
	t.disturbedAt = drain.At.Truncate(tick) + drainDelay
	t.idleAt = t.disturbedAt + drainTime

	server := serverOf(drain.Server)
	t.scenario = t.
		with(step{title: drain.Server + " has connections", at: max(tick, drain.At.Truncate(tick)-tick), do: server + ":connections(5)"}).
		with(step{title: "they end", at: t.idleAt, do: server + ":connections(0)"}).
		lastingUntil(t.idleAt + workDelay)

	s.report.Scenarios++
	t.work, hasWork = s.findWork(t)
	if !hasWork {
		return t, false
	}
	t.scenario = t.lastingUntil(max(t.stopsAt, t.work.At.Truncate(tick)+workDelay))
	// A call after the server has returned only reports on the work.
	return t, slices.Contains(t.work.Drained, drain.Server)
}

// findWork returns the first of the later calls of the draining run. It extends the trial until that run has ended.
func (s *Search) findWork(t drainTrial) (work Call, isFound bool) {
	for end := t.stopsAt; ; end = min(end*growth, maxLength) {
		out := s.play(t.lastingUntil(end))
		calls := t.laterCalls(out)
		if len(calls) > 0 {
			return calls[0], true
		}
		drain, _ := t.drainIn(out)
		if !drain.IsUnfinished || end >= maxLength {
			return Call{}, false
		}
	}
}

func (s *Search) serviceOf(drain Drain) Service {
	for _, service := range s.declared.Services {
		if service.Key == drain.Service && len(service.Servers) > 0 {
			return service
		}
	}
	return Service{}
}

// drainIn returns the drain of the trial in an outcome, if the same line has drained the same server.
func (t drainTrial) drainIn(out Outcome) (_ Drain, isFound bool) {
	for _, d := range out.Drains {
		if d.Position == t.drain.Position && d.Server == t.drain.Server {
			return d, true
		}
	}
	return Drain{}, false
}

// laterCalls returns the calls that the draining run makes once its drain can have been disturbed.
func (t drainTrial) laterCalls(out Outcome) []Call {
	drain, isFound := t.drainIn(out)
	if !isFound {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(out.Calls), func(c Call) bool {
		return c.Run != drain.Run || c.At < t.disturbedAt
	})
}

// workIn returns when the draining run does its work in a variation of the trial.
func (s *Search) workIn(t drainTrial, variation scenario) (at time.Duration, isDone bool) {
	s.report.Scenarios++
	for _, c := range t.laterCalls(s.play(variation)) {
		if c.Name == t.work.Name && c.Fields == t.work.Fields {
			return c.At, true
		}
	}
	return 0, false
}

func (s *Search) worksAfterResume(t drainTrial) bool {
	server := serverOf(t.drain.Server)
	_, isDone := s.workIn(t, t.
		with(step{title: "an operator resumes it", at: t.disturbedAt, do: server + ":resume()"}).
		with(step{title: "an operator drains it", at: t.idleAt + minDrainTime, do: server + ":drain()"}))
	return isDone
}

func (s *Search) worksOnLastServer(t drainTrial) bool {
	alone := t.scenario
	for _, server := range s.serviceOf(t.drain).Servers {
		if server != t.drain.Server {
			failure := s.fail(server, failsChecks)
			failure.at = t.disturbedAt
			alone = alone.with(failure)
		}
	}
	at, isDone := s.workIn(t, alone)

	// The policy is not to blame if its checks had no time to notice, as when the drain has a short deadline.
	return isDone && s.play(alone.lastingUntil(at-time.Second)).SawFailure
}
