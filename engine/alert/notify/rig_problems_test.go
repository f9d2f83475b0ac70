package notify

import (
	"fmt"
	"time"

	"luavs/engine/model/problem"
)

// This file builds the problems that tests put into a rig. Each begins at the time of the call.

// serviceProblem returns a problem of the virtual server shop or blog.
func serviceProblem(name problem.Name, service, evidence string) problem.Problem {
	p := problem.New(name, evidence)
	p.Policy = "test.lua"
	p.Service = serviceKeys[service].String()
	p.ServiceName = service
	p.Since = time.Now()
	return p
}

// serverProblem returns a problem of the real server web1, web2 and so on.
func serverProblem(name problem.Name, service string, number int) problem.Problem {
	p := serviceProblem(name, service, "refused")
	p.Server = fmt.Sprintf("web%d", number)
	p.Addr = fmt.Sprintf("192.168.%d.%d:80", number/256, number%256)
	return p
}

// serverDown returns the warning that a real server is down.
func serverDown(service string, number int) problem.Problem {
	return serverProblem(problem.ServerDown, service, number)
}

// serversDown returns the warnings that some real servers of shop are down, starting with web1.
func serversDown(count int) []problem.Problem {
	var all []problem.Problem
	for number := 1; number <= count; number++ {
		all = append(all, serverDown("shop", number))
	}
	return all
}

// serviceDown returns the critical problem that a virtual server does not serve its clients.
func serviceDown(service string) problem.Problem {
	p := serviceProblem(problem.ServiceAffected, service, "all down")
	p.Effect = "has no server"
	return p
}

// outagesOf returns the outage of one virtual server for each name.
func outagesOf(names ...string) []problem.Problem {
	var outages []problem.Problem
	for i, name := range names {
		p := serviceDown("shop")
		p.Service = fmt.Sprintf("tcp 10.0.1.1:%d", i+1)
		p.ServiceName = name
		outages = append(outages, p)
	}
	return outages
}

// jobFailed returns a warning about the policy as a whole.
func jobFailed() problem.Problem {
	p := problem.New(problem.JobFailed, "boom")
	p.Policy = "test.lua"
	p.Effect = "fails"
	p.Since = time.Now()
	return p
}

// isolated returns the critical problem that no server responds to the director.
func isolated() problem.Problem {
	p := problem.New(problem.Isolated, "")
	p.Since = time.Now()
	return p
}

// noRoute returns a critical finding (a problem that luavs doctor detects) that affects some virtual servers.
func noRoute(services ...string) problem.Problem {
	p := problem.New("no-route", "none found")
	p.Effect = "A route is missing."
	p.Advice = "Add it."
	p.Services = services
	p.Since = time.Now()
	return p
}

// quorumLost returns the critical problem that shop has lost its quorum, while healthy servers serve its clients.
func quorumLost() problem.Problem {
	p := serviceDown("shop")
	p.Effect = "has too few servers up"
	p.BelowQuorum = true
	return p
}

// worsened returns what becomes of a lost quorum when the clients fail.
func worsened(lostQuorum problem.Problem) problem.Problem {
	p := serviceDown("shop")
	p.Since, p.WorsenedAt = lostQuorum.Since, time.Now()
	return p
}
