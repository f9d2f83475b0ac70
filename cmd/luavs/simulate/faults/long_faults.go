package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// longFailure is how long a failure and the recovery from it last, for a job that reacts only after some minutes.
const longFailure = 5 * time.Minute

// examineLongFaults examines the long failures and the reboots, and the calls and waits that only they reach. They are
// costly, so they follow all other scenarios, and only if those have not reached a limit.
func (s *Search) examineLongFaults() {
	if len(s.queue) > 0 {
		return
	}
	s.queue = append(s.longFailures(), s.reboots...)
	s.examineQueue()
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
