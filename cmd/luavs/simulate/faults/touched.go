package faults

import (
	"maps"
	"slices"
	"time"
)

// A Touch is a moment at which the policy has read the state of a virtual server, or of one of its servers.
type Touch struct {
	Service string
	At      time.Duration
}

// fewServices is how many virtual servers are cheaper to combine with everything than to tell apart.
const fewServices = 2

// touchedIn returns the virtual servers whose failure can change what the policy does in a scenario without steps, from a
// time on. Those are the ones that it reads. It may also learn of a failure indirectly, as from a handler's note in the
// store, so the others are left out only if it acts the same while all their servers are down.
func (s *Search) touchedIn(sc scenario, from time.Duration, services []Service) (touched []Service) {
	if len(services) <= fewServices {
		return services
	}
	sc, out := s.playToEnd(sc)
	usual := out.activityIn(from, sc.length)
	for _, service := range services {
		if usual[act{touches: service.Name}] {
			touched = append(touched, service)
		} else {
			sc = s.outage(sc, service)
		}
	}
	if len(touched) == len(services) || !maps.Equal(usual, s.play(sc).activityIn(from, sc.length)) {
		return services
	}
	return touched
}

// touchedAt returns the virtual servers that matter for an occasion. A window takes servers out without running any code,
// so all of them matter for it.
func (s *Search) touchedAt(occasion scenario, services []Service) []Service {
	if occasion.job == nil {
		return services
	}
	return s.touchedIn(occasion, lead, services)
}

// findIgnored records the virtual servers to whose failure neither a frequent job nor a handler reacts.
func (s *Search) findIgnored(services []Service) {
	if len(s.declared.Jobs) == 0 {
		return
	}
	// Every frequent job runs in this time.
	long := s.calm()
	long.length += usualPatience
	touched := s.touchedIn(long, warmUp, services)
	s.isIgnored = map[string]bool{}
	for _, service := range services {
		s.isIgnored[service.Name] = !service.isAmong(touched)
	}
}

func (v Service) isAmong(all []Service) bool {
	return slices.ContainsFunc(all, func(other Service) bool { return other.Name == v.Name })
}

// An act is something that the policy has done. One of its fields is set.
type act struct{ touches, request, waitsAt, fault string }

// activityIn returns the faults of an outcome, and what the policy has done in a period.
func (o Outcome) activityIn(from, until time.Duration) map[act]bool {
	acts := map[act]bool{}
	add := func(a act, at time.Duration) {
		if from <= at && at < until {
			acts[a] = true
		}
	}
	for t := range o.Touches {
		add(act{touches: t.Service}, t.At)
	}
	for _, r := range o.Requests {
		add(act{request: r.String()}, r.At)
	}
	for _, w := range o.Waits {
		add(act{waitsAt: w.Position}, w.At)
	}
	for _, f := range o.Faults {
		acts[act{fault: f.Subject}] = true
	}
	return acts
}
