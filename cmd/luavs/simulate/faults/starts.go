package faults

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"
)

const (
	// warmUp is how long the policy runs before anything happens. Its first health checks have results by then.
	warmUp = 10 * time.Second

	// lead is how long before a job or window a scenario starts. A server that fails after warmUp is down by then.
	lead = 30 * time.Second

	usualLength   = 45 * time.Second
	usualRecovery = 20 * time.Second
	usualPatience = 10 * time.Minute

	// maxServices and maxServers limit how many virtual servers fail, and how many of their servers on their own.
	maxServices, maxServers = 8, 4

	// flaps is how often a server fails in a row, for a policy that counts failures.
	flaps = 6
)

// A failure is a way in which a server breaks.
type failure struct{ title, method string }

var (
	failsChecks = failure{"fails its checks", "fails()"}
	failures    = []failure{
		{"refuses connections", "refuses()"},
		{"hangs", "hangs()"},
		{"responds with an error", "answers { status = 500, code = 1 }"},
		{"dies", "dies()"},
	}
)

// calm returns the scenario in which nothing fails.
func (s *Search) calm() scenario {
	return scenario{clock: defaultClock, mocks: s.Mocks, length: usualLength, recovery: usualRecovery, patience: usualPatience}
}

// starts returns the scenarios that follow from the declarations of the policy.
func (s *Search) starts() []scenario {
	services := slices.DeleteFunc(slices.Clone(s.declared.Services), func(v Service) bool { return len(v.Servers) == 0 })
	if len(services) > maxServices {
		s.note("only the servers of the first %d virtual servers were made to fail", maxServices)
		services = services[:maxServices]
	}

	// Scenarios in which all is well come first, so that the calls of a job fail in one of them.
	occasions := s.occasions()
	all := slices.Concat(occasions, []scenario{s.calm().forgetting()})
	var touched [][]Service
	for _, occasion := range occasions {
		touched = append(touched, s.touchedAt(occasion, services))
	}
	for _, service := range services {
		all = append(all, s.serverScenarios(service)...)
		for i, occasion := range occasions {
			if service.isAmong(touched[i]) {
				all = append(all, occasion.with(s.fail(service.Servers[0], failsChecks)), s.outage(occasion, service))
			}
		}
	}
	all = append(all, s.mockScenarios()...)
	for _, name := range s.declared.Tracks {
		all = append(all, s.calm().with(s.failTrack(name)))
	}
	return all
}

// occasions returns a scenario for the next run of each job, and for the next start and end of each window. They set
// the clock instead of calling t:run, because a job may look at the time, and its name may change with an edit.
func (s *Search) occasions() (all []scenario) {
	add := func(title string, due time.Time, job *Job) {
		if due.IsZero() {
			return
		}
		next := s.calm()
		next.occasion, next.job = title, job
		next.clock = due.UTC().Add(-lead).Truncate(time.Second)
		all = append(all, next.forgetting())
	}
	for _, job := range s.declared.Jobs {
		add("job "+job.Name+" runs", job.Next(defaultClock.Add(lead)), &job)
	}
	for _, w := range s.declared.Windows {
		start := w.Next(defaultClock.Add(lead))
		add("window "+w.Name+" starts", start, nil)
		if !start.IsZero() {
			add("window "+w.Name+" ends", start.Add(w.Duration), nil)
		}
	}
	return all
}

// serverScenarios returns the scenarios in which servers of one virtual server fail or are taken out.
func (s *Search) serverScenarios(service Service) (all []scenario) {
	calm, first := s.calm(), service.Servers[0]
	calm.service = service.Name
	calm.length = s.detectionTime(service)
	calm.recovery = max(calm.recovery, calm.length-usualLength)

	all = append(all, calm.with(s.fail(first, failsChecks)).forgetting())
	for _, how := range failures {
		all = append(all, calm.with(s.fail(first, how)))
	}
	if len(service.Servers) > maxServers {
		s.note("only the first %d servers of a virtual server were made to fail on their own", maxServers)
	}
	for _, server := range service.Servers[1:min(len(service.Servers), maxServers)] {
		all = append(all, calm.with(s.fail(server, failsChecks)))
	}
	all = append(all, s.outage(calm, service).forgetting())

	flapping, period := calm, calm.length+calm.recovery-warmUp
	for i := range time.Duration(flaps) {
		flap := s.fail(first, failsChecks)
		flap.at, flap.lasts = warmUp+i*period, calm.length-warmUp
		flapping = flapping.with(flap)
		flapping.length = flap.at + flap.lasts
	}
	all = append(all, flapping)

	if service.HasChecks {
		server := serverOf(first)
		all = append(all, calm.with(step{
			title: "an operator drains " + first, at: warmUp, do: server + ":drain()", undo: server + ":resume()",
		}))
	}
	return all
}

// detectionTime returns the length of a scenario in which the health checks of a virtual server notice a failure.
func (s *Search) detectionTime(service Service) time.Duration {
	if !service.HasChecks {
		return usualLength
	}
	trial := s.calm().with(s.fail(service.Servers[0], failsChecks))
	for _, length := range []time.Duration{usualLength, 3 * time.Minute, 15 * time.Minute} {
		trial.length = length
		if s.play(trial).SawFailure {
			return length
		}
	}
	s.note("the health checks of %s did not notice a failing server", service.Name)
	return usualLength
}

// outage returns a scenario in which, in addition, all servers of a virtual server fail.
func (s *Search) outage(base scenario, service Service) scenario {
	for _, server := range service.Servers {
		base = base.with(s.fail(server, failsChecks))
	}
	return base
}

// fail returns the step in which a server breaks.
func (s *Search) fail(server string, how failure) step {
	undo := serverOf(server) + ":recovers()"
	for _, m := range s.Mocks {
		if m.Kind == Server && isOnMachine(server, m.Name) {
			undo = serverOf(server) + ":answers(" + m.Value + ")"
		}
	}
	return step{title: server + " " + how.title, at: warmUp, do: serverOf(server) + ":" + how.method, undo: undo}
}

// failTrack returns the step in which a tracked check fails.
func (s *Search) failTrack(name string) step {
	track := fmt.Sprintf("t:track(%s)", quote(name))
	undo := track + ":recovers()"
	for _, m := range s.Mocks {
		if m.Kind == Track && m.Name == name {
			undo = m.statement()
		}
	}
	return step{title: "track " + name + " fails", at: warmUp, do: track + ":fails()", undo: undo}
}

// isOnMachine reports whether name is the address of the server, with or without its port.
func isOnMachine(server, name string) bool {
	addr, err := netip.ParseAddrPort(server)
	return err == nil && slices.Contains([]string{server, addr.Addr().String()}, name)
}

func serverOf(addr string) string { return fmt.Sprintf("t:server(%s)", quote(addr)) }

// mockScenarios returns the scenarios in which a source or a file that the tests provide goes away.
func (s *Search) mockScenarios() (all []scenario) {
	add := func(m Mock, title, value string) {
		gone := m
		gone.Value = value
		change := step{title: m.Name + " " + title, at: warmUp, do: gone.statement(), undo: m.statement()}
		for _, base := range append(s.occasions(), s.calm()) {
			all = append(all, base.with(change))
		}
	}
	for _, m := range s.Mocks {
		switch m.Kind {
		case Source:
			add(m, "fails", "nil")
			add(m, "lists no servers", "{}")
		case File:
			if filepath.IsAbs(m.Name) { // without a data file, the policy does not load
				add(m, "is missing", "nil")
			}
		}
	}
	return all
}
