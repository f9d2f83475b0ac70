package daemon

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"luavs/checks/connect"
	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/ipvs/proxy"
)

// The status is that of the engine, with what only the daemon knows: the director's VIPs and findings, the traffic of the
// proxy, and hints about this host.

// describeDirector adds to a status what the engine does not know.
func (p *process) describeDirector(s *status.Status) {
	s.Version = p.config.Version
	s.Director = p.config.Director
	s.Dataplane = string(p.config.Dataplane)
	s.VIPs = p.vips.Status()
	s.Share = p.group.Status()
	s.Host = p.hostName()

	latest := p.diagnoser.Diagnosis()
	s.Findings = latest.Findings
	s.Precedents = p.diagnoser.Precedents()
	s.Silenced = p.config.Silenced
	s.Diagnosing = p.config.Dataplane == Kernel && !latest.Complete
	s.Reported = append(p.ownProblems(s.Now), s.Reported...)
	if p.surroundings.editStatus != nil {
		p.surroundings.editStatus(s)
	}
}

// hostName is only displayed, so an error may leave it empty. A policy test must not depend on the machine that runs it.
func (p *process) hostName() string {
	if p.surroundings.Test != nil {
		return p.config.Director
	}
	name, _ := os.Hostname()
	return name
}

// status returns the status of the engine, with what the data plane knows of each virtual server. Like
// [control.Engine.Stream], it returns a usable status even with an error; that status may lack some policies.
func (p *process) status(ctx context.Context) (status.Stream, error) {
	all, err := p.engine.Stream(ctx)
	findings := status.Diagnosis{Findings: all.Findings}
	clients := p.diagnoser.Diagnosis().Clients
	omitted := p.omittedVIPs(all.Status)
	vips := status.ServiceVIPsOf(all.VIPs, all.Open)
	sockets := hostcheck.LocalSockets()
	addDataplane := func(s *status.ServiceStatus) (keep bool) {
		s.ShowVIP(vips)
		if p.config.Dataplane == Kernel {
			addListenerHints(s, sockets)
			s.Findings = findings.ProblemsOf(s.Name, s.Service)
			s.Clients = clients[s.Service]
			s.Hint = phrase.JoinNonEmpty("; ", s.Hint, omitted.hint(s))
		} else if p.proxy != nil {
			addProxyTraffic(s, p.proxy)
			s.Hint = phrase.JoinNonEmpty("; ", s.Hint, otherFamilyHint(s), loopHint(s), omitted.hint(s))
		}
		return true
	}
	return all.With(addDataplane), err
}

// summary returns the status in one line, as systemctl status shows it.
func (p *process) summary(ctx context.Context) string {
	all, err := p.status(ctx)
	if err != nil {
		return err.Error()
	}
	services := 0
	err = all.Each(func(*status.PolicyStatus, status.ServiceStatus) { services++ })
	if err != nil {
		return err.Error()
	}

	text := textfmt.Count(len(all.Policies), "policy file") + ", " + textfmt.Count(services, "virtual server")
	// Problems has the policy files that could not be applied, not the open problems of the director.
	if rejected := len(all.Problems); rejected > 0 {
		text += fmt.Sprintf("; %s not applied, see luavs status", textfmt.Count(rejected, "file"))
	}
	return text
}

// addProxyTraffic adds the proxy's current counters to the status of a virtual server.
func addProxyTraffic(s *status.ServiceStatus, p *proxy.Proxy) {
	key := s.View.Spec.ServiceKey
	// An error leaves the table empty, as it is for a virtual server that the proxy does not have.
	table, _ := p.Table(key)
	if len(table) != 1 {
		return
	}
	s.Stats = status.Stats(table[0].Stats)
	addServerTraffic(s.Servers, table[0].Destinations)
	status.CountActive(s.Outline, &table[0])
}

func addServerTraffic(servers []status.ServerStatus, destinations []ipvs.DestinationEntry) {
	byAddr := make(map[string]ipvs.DestinationEntry, len(destinations))
	for _, d := range destinations {
		byAddr[d.Addr.String()] = d
	}
	for i := range servers {
		if d, ok := byAddr[servers[i].Addr]; ok {
			servers[i].Active, servers[i].Inactive = d.Active, d.Inactive
			servers[i].Stats = status.Stats(d.Stats)
		}
	}
}

// addListenerHints adds a hint to a virtual server for each real server in rotation that runs on the director itself,
// if nothing listens where its packets arrive.
func addListenerHints(s *status.ServiceStatus, sockets hostcheck.Sockets) {
	if s.Monitor {
		return
	}
	for _, member := range s.View.Serving() {
		if member.Weight == 0 {
			continue
		}
		if missing, isMissing := sockets.FindMissing(s.View.Spec.ServiceKey, member); isMissing {
			s.Hint = phrase.JoinNonEmpty("; ", s.Hint, missing.Hint())
		}
	}
}

// loopHint returns a hint if a real server is the proxy's own listener, which then also answers its checks.
func loopHint(s *status.ServiceStatus) string {
	if s.Proxy == nil || !s.Proxy.Itself.IsValid() {
		return ""
	}
	return "the server " + s.Proxy.Itself.String() + " is the proxy itself, so it gets no clients whatever its check says; give it another port"
}

// otherFamilyHint returns a hint if the proxy serves a virtual server at the wildcard of the other address family. That
// is no problem, because it is a way to give IPv6 clients a site that has only IPv4, or the reverse.
func otherFamilyHint(s *status.ServiceStatus) string {
	const cure = "; to serve both families, omit the flag and use 0.0.0.0 and [::] as the VIPs"
	at, err := netip.ParseAddrPort(s.ServedAt)
	isIPv4 := s.View.Spec.Addr.Addr().Is4()
	switch {
	case err != nil, !at.Addr().IsUnspecified(), at.Addr().Is4() == isIPv4:
		return ""
	case isIPv4:
		return "the proxy gets no IPv4 clients, because --proxy-listen :: accepts only IPv6" + cure
	}
	return "the proxy gets no IPv6 clients, because --proxy-listen 0.0.0.0 accepts only IPv4" + cure
}

// omittedVIPs finds the virtual servers whose address was forgotten in the addresses of a vrrp.
type omittedVIPs struct {
	holders assess.VIPHolders

	// isAbsent reports whether the address of a virtual server is missing on this director, and that is not silenced.
	isAbsent func(*status.ServiceStatus, netip.Addr) bool
}

func (p *process) omittedVIPs(director status.Status) omittedVIPs {
	if p.config.Dataplane == Kernel {
		return omittedVIPsOfIPVS(director)
	}
	return omittedVIPsOfProxy(director, connect.NewMachine().Addrs)
}

// omittedVIPsOfIPVS follows the diagnosis, which also knows of routes and other hosts that deliver an address.
func omittedVIPsOfIPVS(director status.Status) omittedVIPs {
	missing := map[string]bool{}
	for _, f := range director.Findings {
		if f.Name == doctor.VIPMissing {
			for _, name := range f.Services {
				missing[name] = true
			}
		}
	}
	isAbsent := func(s *status.ServiceStatus, _ netip.Addr) bool { return missing[s.Name] || missing[s.Service] }
	return omittedVIPs{assess.VIPHoldersOf(director.VIPs), isAbsent}
}

// omittedVIPsOfProxy goes by the addresses of the machine, because no diagnosis runs under the proxy.
func omittedVIPsOfProxy(director status.Status, own func() map[netip.Addr]bool) omittedVIPs {
	isAbsent := func(s *status.ServiceStatus, addr netip.Addr) bool {
		isSilenced := slices.Contains(director.Silenced, doctor.VIPMissing) ||
			slices.Contains(s.Silence, problem.Name(doctor.VIPMissing))
		return !isSilenced && !addr.IsLoopback() && !own()[addr.WithZone("")]
	}
	return omittedVIPs{assess.VIPHoldersOf(director.VIPs), isAbsent}
}

// hint returns the advice for a virtual server, or "".
func (o omittedVIPs) hint(s *status.ServiceStatus) string {
	if s.Monitor || s.Leaving {
		return ""
	}
	addr := s.View.Spec.Addr.Addr()
	if !o.holders.Omits(addr) || !o.isAbsent(s, addr) {
		return ""
	}
	const format = "%v is in no vrrp and is not a local address; add it to the addresses of a vrrp, " +
		"or silence vip-missing if another program moves it"
	return fmt.Sprintf(format, addr)
}
