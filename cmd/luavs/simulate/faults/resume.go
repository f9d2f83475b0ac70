package faults

import (
	"fmt"
	"slices"
	"time"
)

// findFailoverAtResume reports a policy function or a job that does nothing while an operator keeps a server out, but
// fails over when that server returns.
func (s *Search) findFailoverAtResume(service Service) {
	if !service.HasChecks {
		return
	}
	for _, server := range service.Servers[:min(len(service.Servers), maxServers)] {
		for _, command := range []string{"drain", "maintenance"} {
			sc := s.calm().with(step{
				title: fmt.Sprintf("an operator ends the %s of %s", command, server), at: warmUp,
				do: serverOf(server) + ":" + command + "()", undo: serverOf(server) + ":resume()",
			})
			sc.stopsAt = sc.length + time.Second
			if move, isFound := s.moveAtResume(sc, service, server); isFound {
				s.addFailover(sc, move)
				return
			}
			if s.isIgnored[service.Name] {
				continue
			}
			if reaction, isFound := s.jobReactionAtResume(sc, server); isFound {
				s.addFailover(s.withJobsAtResume(sc, server), reaction)
				return
			}
		}
	}
}

func (s *Search) addFailover(sc scenario, e Effect) {
	sc.assertion = e.forbidden()
	s.addFinding(sc, fmt.Sprintf("the policy %v, although no server has failed\n"+
		`A resumed server has the state "unknown" until its checks have run. Test rs.failed instead.`, e))
}

// moveAtResume returns the entry of another server into the rotation that only the end of the scenario's step causes.
func (s *Search) moveAtResume(sc scenario, service Service, resumed string) (Effect, bool) {
	if !service.HasFunction {
		return Effect{}, false
	}
	s.report.Scenarios++
	for _, e := range s.play(sc).effectsFrom(sc.length) {
		if e.Service != service.Name || e.Server == resumed {
			continue
		}
		withoutResume := s.play(sc.lastingUntil(sc.stopsAt))
		if !withoutResume.hasEffect(e) {
			return e, true
		}
	}
	return Effect{}, false
}

// withJobsAtResume returns the scenario in which the jobs run during the first check of a resumed server. A simulated
// check takes no time unless the server is silent, so the scenario silences it, and ends before the check can time out.
func (s *Search) withJobsAtResume(sc scenario, server string) scenario {
	const checkTime = 100 * time.Millisecond
	sc = sc.with(step{title: "its first check has not ended yet", at: sc.length - tick, do: serverOf(server) + ":dies()"})
	sc = s.withJobsAt(sc, sc.length)
	sc.stopsAt = sc.length + checkTime
	return sc
}

// jobReactionAtResume returns what the jobs do about a failure of a server, and also if they run just as it is resumed,
// but not if they run before and after that moment.
func (s *Search) jobReactionAtResume(sc scenario, resumed string) (Effect, bool) {
	if len(s.frequentJobs()) == 0 {
		return Effect{}, false
	}
	s.report.Scenarios++
	for _, e := range s.play(s.withJobsAtResume(sc, resumed)).effectsFrom(sc.length) {
		later := s.play(s.withJobsAt(sc, sc.length+usualRecovery))
		if later.Err != nil || later.hasEffect(e) {
			continue
		}
		failing := s.calm().with(s.fail(resumed, failsChecks)).lastingUntil(usualPatience)
		if s.play(failing).hasEffect(e) {
			return e, true
		}
	}
	return Effect{}, false
}

// withJobsAt returns the scenario in which the frequent jobs run once while the server is out, and again at a time. It
// ends soon after that.
func (s *Search) withJobsAt(sc scenario, at time.Duration) scenario {
	for _, job := range s.frequentJobs() {
		sc = sc.with(job.runAt(sc.length / 2)).with(job.runAt(at))
	}
	sc.stopsAt = at + time.Second
	return sc
}

func (s *Search) frequentJobs() []Job {
	return slices.DeleteFunc(slices.Clone(s.declared.Jobs), s.isRare)
}
