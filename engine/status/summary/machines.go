package summary

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A Machine is an IP address whose real servers have a problem in several virtual servers. People see one failure in that.
type Machine struct {
	Name     string   // that of its real servers if they all have the same, and otherwise the address with their names
	Services []string // the names of the virtual servers
	Reason   string   // the evidence of the problems

	servers int
	since   time.Time // of the oldest problem
	latest  time.Time // of the newest problem
}

// FailedMachines returns the machines behind some problems of real servers, by the Addr of each of their problems.
func FailedMachines(all []problem.Problem) map[string]*Machine {
	byIP := map[netip.Addr][]problem.Problem{}
	for _, p := range all {
		if ip := machineOf(p); ip.IsValid() {
			byIP[ip] = append(byIP[ip], p)
		}
	}
	machines := map[string]*Machine{}
	for ip, problems := range byIP {
		m := newMachine(ip, problems)
		if len(m.Services) == 1 {
			continue
		}
		for _, p := range problems {
			machines[p.Addr] = m
		}
	}
	return machines
}

// machineOf returns the IP address of the real server that has a problem, or the zero Addr.
func machineOf(p problem.Problem) netip.Addr {
	addr, _ := netip.ParseAddrPort(p.Addr)
	return addr.Addr()
}

func newMachine(ip netip.Addr, problems []problem.Problem) *Machine {
	m := &Machine{Name: ip.String(), servers: len(problems), since: problems[0].Since}
	var names, given, reasons []string
	for _, p := range problems {
		names, reasons, m.Services = append(names, p.Server), append(reasons, p.Evidence), append(m.Services, p.ServiceName)
		if p.Server != p.Addr {
			given = append(given, p.Server)
		}
		if p.Since.Before(m.since) {
			m.since = p.Since
		}
		m.latest = schedule.Latest(m.latest, p.Since)
	}
	names, given = phrase.Distinct(names), phrase.Distinct(given)
	m.Services, m.Reason = phrase.Distinct(m.Services), textfmt.ShortList(phrase.Distinct(reasons), phrase.MaxReasons, "; ")
	switch {
	case len(names) == 1:
		m.Name = names[0]
	case len(given) > 0:
		m.Name += " (" + history.List(given, len(given)) + ")"
	}
	return m
}

// text returns a sentence such as "1 machine down for 4m: connection refused (web1 in blog, shop)".
func (m *Machine) text(now time.Time) string {
	return fmt.Sprintf("1 machine down for %s: %s (%s in %s)", phrase.AgeRange(m.since, m.latest, now), m.Reason, m.Name, history.List(m.Services, len(m.Services)))
}

// A machineCounter has the IP address of each server that is down, by the reason.
type machineCounter map[string][]netip.Addr

func (c machineCounter) add(all []problem.Problem) {
	for _, p := range all {
		if ip := machineOf(p); p.Name == problem.ServerDown && ip.IsValid() {
			c[p.Evidence] = append(c[p.Evidence], ip)
		}
	}
}

// serversText counts the servers of a trouble, and also their machines if those are fewer: a machine is one server
// in each of its virtual servers.
func (c machineCounter) serversText(t assess.Trouble) string {
	ips := c[t.Reason]
	machines := len(slices.Compact(slices.SortedFunc(slices.Values(ips), netip.Addr.Compare)))
	if t.State != model.StateDown || len(ips) != t.Count || machines == t.Count {
		return textfmt.Count(t.Count, "server")
	}
	return textfmt.Count(t.Count, "server") + " on " + textfmt.Count(machines, "machine")
}

// downServers collects the servers that are down, as long as they are on so few machines that a verdict can name each.
type downServers struct {
	problems []problem.Problem
	ips      []netip.Addr
}

func (d *downServers) add(all []problem.Problem) {
	for _, p := range all {
		if p.Name != problem.ServerDown || len(d.ips) > phrase.MaxReasons {
			continue
		}
		d.problems = append(d.problems, p)
		if ip := machineOf(p); !slices.Contains(d.ips, ip) {
			d.ips = append(d.ips, ip)
		}
	}
}

// sentences returns one for each machine and for each other server, and how many servers they name. It returns none
// unless a machine is down in several virtual servers, and all that is down fits in a verdict.
func (d *downServers) sentences(domain phrase.Domain, now time.Time) (texts []string, servers int) {
	problems := domain.TrimProblems(d.problems)
	machines := FailedMachines(problems)
	if len(machines) == 0 || len(d.ips) > phrase.MaxReasons {
		return nil, 0
	}
	var others []string
	for _, p := range problems {
		m := machines[p.Addr]
		switch {
		case m == nil && len(others) < phrase.MaxReasons:
			others = append(others, fmt.Sprintf("1 server down for %s: %s (%s)", phrase.Age(now.Sub(p.Since)), p.Evidence, p.Subject()))
			servers++
		case m != nil && !slices.Contains(texts, m.text(now)):
			texts = append(texts, m.text(now))
			servers += m.servers
		}
	}
	return append(texts, others...), servers
}
