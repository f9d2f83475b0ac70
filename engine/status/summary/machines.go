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
	"luavs/internal/textfmt"
)

// A machine is an IP address, and may be a real server of many virtual servers. People see one failure when it goes
// down, so a verdict names or counts machines.

// downServers collects the servers that are down in some rows. The zero value has none.
type downServers struct {
	// byReason has the machine of each server.
	byReason map[string][]netip.Addr

	// machines stops growing once a verdict could not name each, and so does problems, which has those of their servers.
	machines []netip.Addr
	problems []problem.Problem
}

func (d *downServers) add(all []problem.Problem) {
	for _, p := range all {
		if p.Name != problem.ServerDown {
			continue
		}
		ip := p.Machine()
		if d.byReason == nil {
			d.byReason = map[string][]netip.Addr{}
		}
		if ip.IsValid() {
			d.byReason[p.Evidence] = append(d.byReason[p.Evidence], ip)
		}
		if d.areTooManyToName() {
			continue
		}
		d.problems = append(d.problems, p)
		if !slices.Contains(d.machines, ip) {
			d.machines = append(d.machines, ip)
		}
	}
}

func (d *downServers) areTooManyToName() bool { return len(d.machines) > phrase.MaxReasons }

// countText counts the servers of a trouble, and also their machines if those are fewer.
func (d *downServers) countText(t assess.Trouble) string {
	ips := d.byReason[t.Reason]
	machines := len(slices.Compact(slices.SortedFunc(slices.Values(ips), netip.Addr.Compare)))
	if t.State != model.StateDown || len(ips) != t.Count || machines == t.Count {
		return textfmt.Count(t.Count, "server")
	}
	return textfmt.Count(t.Count, "server") + " on " + textfmt.Count(machines, "machine")
}

// sentences returns one for each machine and for each other server, and how many servers they name. It returns none
// unless a machine is down in several virtual servers, and all that is down fits in a verdict.
func (d *downServers) sentences(domain phrase.Domain, now time.Time) (texts []string, servers int) {
	if d.areTooManyToName() {
		return nil, 0
	}
	others := domain.TrimProblems(d.problems)
	for _, ip := range d.machines {
		own := slices.DeleteFunc(slices.Clone(others), func(p problem.Problem) bool { return p.Machine() != ip })
		isInOtherService := func(p problem.Problem) bool { return p.ServiceName != own[0].ServiceName }
		if !ip.IsValid() || !slices.ContainsFunc(own, isInOtherService) {
			continue
		}
		others = slices.DeleteFunc(others, func(p problem.Problem) bool { return p.Machine() == ip })
		if text := machineText(ip, own, now); !slices.Contains(texts, text) {
			texts = append(texts, text)
			servers += len(own)
		}
	}
	if texts == nil {
		return nil, 0
	}
	for _, p := range others[:min(len(others), phrase.MaxReasons)] {
		texts = append(texts, fmt.Sprintf("1 server down for %s: %s (%s)", phrase.Age(now.Sub(p.Since)), p.Evidence, p.Subject()))
		servers++
	}
	return texts, servers
}

// machineText returns a sentence such as "1 machine down for 4m: connection refused (web1 in blog, shop)".
func machineText(ip netip.Addr, problems []problem.Problem, now time.Time) string {
	var reasons, services []string
	for _, p := range problems {
		reasons, services = append(reasons, p.Evidence), append(services, p.ServiceName)
	}
	byBeginning := func(a, b problem.Problem) int { return a.Since.Compare(b.Since) }
	age := phrase.AgeRange(slices.MinFunc(problems, byBeginning).Since, slices.MaxFunc(problems, byBeginning).Since, now)
	reason := textfmt.ShortList(phrase.Distinct(reasons), phrase.MaxReasons, "; ")
	return fmt.Sprintf("1 machine down for %s: %s (%s in %s)", age, reason, machineName(ip, problems), distinctList(services))
}

// machineName returns the name of the servers if they all have the same, and otherwise the address with their names.
func machineName(ip netip.Addr, problems []problem.Problem) string {
	var given []string
	isUniform := true
	for _, p := range problems {
		isUniform = isUniform && p.Server == problems[0].Server
		if p.Server != p.Addr {
			given = append(given, p.Server)
		}
	}
	switch {
	case isUniform:
		return problems[0].Server
	case given == nil:
		return ip.String()
	}
	return ip.String() + " (" + distinctList(given) + ")"
}

// distinctList names the first of some names, and counts the others. It changes its argument.
func distinctList(names []string) string {
	names = phrase.Distinct(names)
	return history.List(names, len(names))
}
