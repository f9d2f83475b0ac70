package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// evaluate reports a fault of a scenario, unless it is known or is not the policy's.
func (s *Search) evaluate(sc scenario, out Outcome, f Fault) {
	isKnown := slices.ContainsFunc(s.reported, func(known Fault) bool {
		hasSameCause := f.Kind == LeftOut && known.Cause == f.Cause
		return known.Is(f) || hasSameCause
	})
	if isKnown {
		return
	}

	isReal := s.isRealBug
	if f.Kind == LeftOut {
		isReal = s.isOutForGood
	}
	if isReal(sc, out, f) && s.err == nil {
		s.reported = append(s.reported, f)
		s.publish(s.finding(sc, f))
	}
}

// mayBeInvented reports whether a made-up response can explain a fault. It cannot if only a failing call or an
// interruption brings the fault about.
func (s *Search) mayBeInvented(sc scenario, f Fault) bool {
	return !sc.isVariation() || slices.ContainsFunc(s.doubted, f.Is)
}

// doubt makes a note of a fault that the search cannot blame on the policy.
func (s *Search) doubt(f Fault, reason string) {
	if !slices.ContainsFunc(s.doubted, f.Is) {
		s.doubted = append(s.doubted, f)
		s.note("not counted, because %s: %s", reason, f.Text)
	}
}

// isRealBug reports whether an error also occurs without what the simulation has made up or lacks.
func (s *Search) isRealBug(sc scenario, out Outcome, f Fault) bool {
	if len(out.Guesses) > 0 && s.mayBeInvented(sc, f) {
		strict := sc
		strict.refusesUnmocked = true
		if !s.play(strict).has(f) {
			s.doubt(f, "it follows an empty response")
			return false
		}
	}

	if len(out.UnsetVariables) > 0 {
		complete := sc
		complete.mocks = slices.Clone(sc.mocks)
		var variables Mocks
		for _, name := range out.UnsetVariables {
			variables.Add(Mock{Kind: Variable, Name: name, Value: `"1"`})
		}
		complete.mocks.Add(variables...)
		if again := s.play(complete); again.IsLoaded && !again.has(f) {
			s.doubt(f, "no test sets "+strings.Join(out.UnsetVariables, ", ")+" with t:env")
			s.noteMissing(variables...)
			return false
		}
	}
	return true
}

// isOutForGood reports whether a server that has not returned within the patience of a scenario never will.
func (s *Search) isOutForGood(sc scenario, out Outcome, f Fault) bool {
	// While a call keeps failing, a policy may well take a server out because of that, or keep retrying.
	isExpected := !sc.strands(f.Subject) || out.IsBusy
	if sc.hasStep(callKeepsFailing) && isExpected {
		return false
	}
	if s.isReturnedLater(sc, f) {
		return false
	}

	// The responses never change, so one that tells the policy to keep a server out does so forever.
	followsResponses := out.ReadResponse && s.mayBeInvented(sc, f)
	awaitsResponse := len(out.Guesses) > 0 && out.LastGuess >= sc.length && !sc.strands(f.Subject)
	if followsResponses || awaitsResponse {
		s.doubt(f, "a simulated response may ask for it")
		return false
	}

	sc.patience = s.timeForGood(sc, f)
	if !s.play(sc).has(f) {
		return false
	}

	// A rare job may take the server out until a time that the frequent jobs have put out of reach.
	mayBePlanned := sc.job != nil && s.isRare(*sc.job) && !sc.strands(f.Subject)
	if mayBePlanned && s.jobHorizon() < day {
		s.doubt(f, fmt.Sprintf("the policy's frequent jobs allow a wait of only %v", sc.patience))
		return false
	}
	return true
}

// isReturnedLater reports whether a job or the end of a window returns the server, without simulating the time until then.
func (s *Search) isReturnedLater(sc scenario, f Fault) bool {
	return s.isReturnedByWindow(sc, f) || s.isReturnedByJob(sc, f)
}

// isReturnedByWindow reports whether a window that outlasts the horizon keeps the server out, and returns it at its end.
// The scenarios of that end find what can go wrong there.
func (s *Search) isReturnedByWindow(sc scenario, f Fault) bool {
	now := sc.clock.Add(sc.length + sc.recovery)
	for _, w := range s.declared.Windows {
		start := w.Next(now.Add(-w.Duration))
		end := start.Add(w.Duration)
		if start.IsZero() || start.After(now) || end.Sub(now) < s.horizon()-usualPatience {
			continue
		}
		starting, ending := s.calm(), s.calm()
		starting.clock, ending.clock = start.UTC().Add(-lead), end.UTC().Add(-lead)
		if s.play(starting).has(f) && !s.play(ending).has(f) {
			return true
		}
	}
	return false
}

// isReturnedByJob reports whether a job returns the server, as in a pair that drains on Friday and resumes on Monday.
// The second job has work to do only after the first, so that sequence is examined as well. The next run of the same
// job counts only if the last one was not disturbed, as in a job that rests the servers in turn.
func (s *Search) isReturnedByJob(sc scenario, f Fault) bool {
	for _, job := range s.declared.Jobs {
		run := job.runAt(sc.length + sc.recovery)
		isRetry := sc.strands(f.Subject) && sc.hasRun(job, run)
		if isRetry || !s.isRare(job) {
			continue
		}

		both := sc.with(run)
		both.recovery += usualLength
		if s.play(both).has(f) {
			continue
		}
		if !sc.isVariation() && s.isNew("after "+sc.occasion, job.Name, false) {
			s.queue = append(s.queue, both)
		}
		return true
	}
	return false
}

// runAt returns the step that starts the job outside its schedule.
func (j Job) runAt(at time.Duration) step {
	return step{title: "job " + j.Name + " runs", at: at, do: fmt.Sprintf("t:run(%s, { wait = false })", quote(j.Name))}
}

// hasRun reports whether a job is the occasion of the scenario, or whether the scenario has the step that runs it.
func (s scenario) hasRun(job Job, run step) bool {
	isOccasion := s.job != nil && s.job.Name == job.Name
	return isOccasion || slices.ContainsFunc(s.steps, func(st step) bool { return st.do == run.do })
}

// isRare reports whether a job may not have run while a scenario waited for its servers.
func (s *Search) isRare(job Job) bool {
	first := job.Next(defaultClock)
	return job.Next(first).Sub(first) > usualPatience
}

const day = 24 * time.Hour

// jobHorizon returns for how long the jobs can be simulated at a bounded cost, up to a day.
func (s *Search) jobHorizon() time.Duration {
	const maxRuns = 10_000
	runsPerDay := 0
	for _, job := range s.declared.Jobs {
		first := job.Next(defaultClock)
		if period := job.Next(first).Sub(first); period > 0 {
			runsPerDay += int(day / period)
		}
	}
	return day * maxRuns / time.Duration(max(runsPerDay, maxRuns))
}

// horizon returns the longest wait for a server to return. It is a day, so that a policy may follow the time of day. It
// is shorter for a large policy, whose health checks or jobs would take minutes to simulate.
func (s *Search) horizon() time.Duration {
	const serversForADay = 4
	servers := 0
	for _, service := range s.declared.Services {
		servers += len(service.Servers)
	}
	affordable := day * serversForADay / time.Duration(max(servers, serversForADay))
	return max(time.Hour, min(affordable, s.jobHorizon()).Truncate(time.Hour))
}

// timeForGood returns how long a server must stay out after a scenario. A nightly job that has left its server out has
// a fault, although it would probably return that server on the next night.
func (s *Search) timeForGood(sc scenario, f Fault) time.Duration {
	horizon := s.horizon()
	if sc.job == nil || !sc.strands(f.Subject) {
		return horizon
	}
	run := sc.job.Next(sc.clock)
	nextRun := sc.job.Next(run)
	if nextRun.Sub(run) <= time.Hour {
		return horizon
	}
	end := sc.clock.Add(sc.length + sc.recovery)
	return max(sc.patience, min(horizon, nextRun.Sub(end)-time.Minute))
}
