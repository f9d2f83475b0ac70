package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// PairStart is how long t:load takes on a pair. By then, one director is master and the other is ready to take over.
const PairStart = 15 * time.Second

// quietLength is how long a quiet story is watched for calls after its event.
const quietLength = 3 * time.Minute

// A story is a scenario on a pair in which one thing happens, and nothing disturbs the directors.
type story struct {
	scenario

	// eventAt is when that thing happens. Only later calls are disturbed.
	eventAt time.Duration

	// isFailover is true if the event moves the VIP. Its calls follow at once, so there is no moment before them.
	isFailover bool

	// readsAt is when a job reads the counters, which a disturbance can change although the story has no call. It may be zero.
	readsAt time.Duration
}

// stories returns those that the policy can react to.
func (s *Search) stories() (all []story) {
	add := func(sc scenario, eventAt time.Duration) *story {
		sc.isOnPair, sc.forgets = true, false
		all = append(all, story{scenario: sc.lastingUntil(max(eventAt+quietLength, sc.length)), eventAt: eventAt})
		return &all[len(all)-1]
	}
	for _, occasion := range s.occasions() {
		whole, _ := s.playToEnd(occasion)
		add(whole, lead)
	}
	if s.declared.HasVRRP {
		yield := step{title: "the master yields", at: warmUp, do: "t:master():yields()"}
		add(s.calm().with(yield), warmUp).isFailover = true
	}
	for _, service := range s.declared.Services[:min(len(s.declared.Services), maxServices)] {
		reacts := s.hasActions || service.HasFunction
		if len(service.Servers) == 0 || !service.HasChecks || !reacts {
			continue
		}
		lasts := s.detectionTime(service)
		for _, servers := range s.failingSets(service) {
			add(s.withFailures(servers, 0), warmUp)
			add(s.withFailures(servers, lasts), warmUp+lasts)
		}
	}
	if s.hasActions && s.declared.HasVRRP {
		for _, job := range s.frequentJobs() {
			start := defaultClock.Add(PairStart)
			runsAt := job.Next(start.Add(time.Minute)).Sub(start).Truncate(tick)
			add(s.busy(), runsAt).readsAt = runsAt
		}
	}
	return all
}

// failingSets returns the first of the servers that a virtual server uses, and all of them. Its spare ones stay healthy.
func (s *Search) failingSets(service Service) [][]string {
	used := slices.DeleteFunc(slices.Clone(service.Servers), func(server string) bool {
		isIt := func(d Destination) bool { return d.Addr == server && strings.HasSuffix(d.Subject, service.Key) }
		return !slices.ContainsFunc(s.declared.Destinations, isIt)
	})
	if len(used) == 0 {
		used = service.Servers
	}
	if len(used) == 1 {
		return [][]string{used}
	}
	return [][]string{used[:1], used}
}

// withFailures returns the scenario in which servers fail for a time, or for good if that is zero.
func (s *Search) withFailures(servers []string, lasts time.Duration) scenario {
	sc := s.calm()
	for _, server := range servers {
		failure := s.fail(server, failsChecks)
		if lasts == 0 {
			failure.undo = ""
		} else {
			failure.title, failure.lasts = server+" fails and recovers", lasts
		}
		sc = sc.with(failure)
	}
	return sc
}

// busy returns the scenario in which all servers have much traffic.
func (s *Search) busy() scenario {
	const title = "the servers are busy"
	sc := s.calm()
	for _, d := range s.declared.Destinations[:min(len(s.declared.Destinations), maxServices*maxServers)] {
		sc = sc.with(step{title: title, at: tick, do: serverOf(d.Addr) + ":stats { connection_rate = 1000 }"})
		sc = sc.with(step{title: title, at: tick, do: serverOf(d.Addr) + ":connections(1000)"})
	}
	return sc
}

// swapped returns the story with the other director as its master.
func (st story) swapped() story {
	const takeover = 3 * time.Second
	swap := step{title: "lb2 is master", at: tick, do: "lb1:yields()", lasts: takeover, undo: "lb1:recovers()"}
	st.steps = slices.Concat([]step{swap}, st.steps)
	return st
}

// outageLength is how long a director is without power, or without its network.
const outageLength = 30 * time.Second

// disturbances returns the steps that can hit the directors at a time. The first is a power loss, and the second an orderly
// failover.
func (s *Search) disturbances(st story, master, when string, at time.Duration) []step {
	backup := "lb2"
	if master == backup {
		backup = "lb1"
	}
	all := []step{
		{title: master + " loses power", do: master + ":dies()", undo: master + ":recovers()", stops: master},
		{title: "LuaVS restarts on " + master, do: master + ":restart()", stops: master},
		{title: "the policy is reloaded", do: "t:reload()"},
		{title: backup + " is cut off", do: backup + ":loses_link()", undo: backup + ":recovers()"},
	}
	if s.declared.HasVRRP && !st.isFailover {
		all = slices.Insert(all, 1, step{title: master + " yields", do: master + ":yields()"})
	}
	for i := range all {
		all[i].kind, all[i].at, all[i].lasts = interruption, at, outageLength
		all[i].title += " " + when
	}
	return all
}

func (s *Search) disturbancesBefore(st story, a Action) []step {
	return s.disturbances(st, a.Master, "a second before the call at "+a.Line, a.secondBefore())
}

func (s *Search) disturbancesDuring(st story, a Action) []step {
	return s.disturbances(st, a.Master, "during the call at "+a.Line, a.At.Truncate(tick)+tick)
}

func (a Action) secondBefore() time.Duration { return max(tick, a.At.Truncate(tick)-time.Second) }

// disturbancesOf returns the steps that disturb a call of a quiet story: a second before it, during it, and by its failure.
func (s *Search) disturbancesOf(st story, a Action) (all []step) {
	if !st.isFailover {
		all = s.disturbancesBefore(st, a)
	}
	all = append(all, s.disturbancesDuring(st, a)...)
	if a.Origin != InHandler && a.Origin != InVIPHandler {
		return all
	}

	failure := "{ status = 500 }"
	if a.Name == "exec.run" {
		failure = "{ code = 1 }"
	}
	mock := fmt.Sprintf("local once; once = t:answer(%s, %s, function() once:cancel(); return %s end)", quote(a.Name), a.fields(a.Destination), failure)
	return append(all, step{kind: callFails, title: "the call at " + a.Line + " fails once", at: a.secondBefore(), do: mock})
}
