package faultsearch

import (
	"strings"
	"time"
)

// longFailure is how long a failure and the recovery from it last for a job that reacts only after some minutes.
const longFailure = 5 * time.Minute

// examineLongFailures repeats the failures of servers for longer, and examines the calls and waits that only this reaches.
// Its findings are hints, and its gaps are dropped, because a policy that has passed with an earlier release must still pass.
func (s *Search) examineLongFailures() {
	// A handler that waits is followed to its end anyway. Only a job can count the time between its runs.
	if len(s.frequentJobs()) == 0 {
		return
	}

	longer := *s
	longer.report = Report{Scenarios: s.report.Scenarios, Played: s.report.Played}
	longer.Found = func(f Finding) {
		fault, _, _ := strings.Cut(f.Text, "\n")
		s.hint("after a failure of up to %v (%s): %s", longFailure, f.Title, fault)
	}
	longer.queue = s.longFailures()
	longer.examineQueue()

	s.report.Scenarios, s.report.Played, s.err = longer.report.Scenarios, longer.report.Played, longer.err
	s.drains = longer.drains
}

// longFailures returns the scenarios in which the first server of a virtual server stays down, and those in which all do.
func (s *Search) longFailures() (all []scenario) {
	long := s.calm()
	long.length, long.recovery = longFailure, longFailure
	for _, service := range s.declared.Services[:min(len(s.declared.Services), maxServices)] {
		if !service.HasChecks || s.isIgnored[service.Name] {
			continue
		}
		long.service = service.Name
		one := long.with(s.fail(service.Servers[0], failsChecks))
		// Long scenarios are costly, so only a policy that makes requests also loses its replies and its variables.
		one.forgets = len(s.play(one).Requests) > 0
		all = append(all, one)
		if len(service.Servers) > 1 {
			all = append(all, s.outage(long, service))
		}
	}
	return all
}
