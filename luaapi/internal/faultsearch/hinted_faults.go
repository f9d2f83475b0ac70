package faultsearch

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Releases before 0.16.0 played neither long failures nor reboots. A policy that has passed their search must still pass, so a
// fault that only these scenarios show is a hint.

// longFailure is how long a failure and the recovery from it last, for a job that reacts only after some minutes.
const longFailure = 5 * time.Minute

// searchForHints follows a main search that has ended without an error. An error here, such as a scenario that takes
// too much real time, is only a hint as well.
func (s *Search) searchForHints() {
	s.examineHintedFaults()
	s.examineDrains()
	if s.err != nil {
		s.hint("the search of long failures, reboots and disturbed drains ended early: %v", s.err)
		s.err = nil
	}
}

// examineHintedFaults examines the long failures and the reboots, and the calls and waits that only they reach. It drops
// its notes, which would fail a policy under --strict.
func (s *Search) examineHintedFaults() {
	later := *s
	later.report = Report{Scenarios: s.report.Scenarios, Played: s.report.Played}
	later.Found = func(f Finding) { s.hint("if %s: %s", f.Title, f.Summary()) }
	later.queue = append(later.longFailures(), s.reboots...)
	later.examineQueue()
	if len(later.queue) > 0 && later.report.Scenarios >= maxScenarios {
		s.hint("the search reached its limit of %d scenarios before it had played all long failures and reboots", maxScenarios)
	}

	s.report.Scenarios, s.report.Played = later.report.Scenarios, later.report.Played
	s.drains, s.err = later.drains, later.err
}

// longFailures returns the scenarios in which the first server of a virtual server stays down, and those in which all do.
func (s *Search) longFailures() (all []scenario) {
	// A handler that waits is followed to its end anyway. Only a job can count the time between its runs.
	if len(s.frequentJobs()) == 0 {
		return nil
	}

	long := s.calm()
	long.length, long.recovery = longFailure, longFailure
	for _, service := range s.declared.Services[:min(len(s.declared.Services), maxServices)] {
		if !service.HasChecks || s.isIgnored[service.Name] {
			continue
		}
		long.service = service.Name
		failure := s.fail(service.Servers[0], failsChecks)
		failure.title += fmt.Sprintf(" for %.0f minutes", longFailure.Minutes())
		one := long.with(failure)
		// Long scenarios are costly, so only a policy that makes requests also loses its replies and its variables.
		one.forgets = len(s.play(one).Requests) > 0
		all = append(all, one)

		if len(service.Servers) > 1 {
			rest := Service{Servers: service.Servers[1:]}
			all = append(all, s.outage(one, rest))
		}
	}
	return all
}

// withReboot returns the scenario with a reboot in place of its last step, if that is a restart.
func (s scenario) withReboot() (_ scenario, hasRestart bool) {
	last := len(s.steps) - 1
	if last < 0 || s.steps[last].do != restart {
		return s, false
	}
	s.steps = slices.Clone(s.steps)
	s.steps[last].do = "t:reboot()"
	s.steps[last].title = "the director reboots " + strings.TrimPrefix(s.steps[last].title, restartTitle)
	return s, true
}
