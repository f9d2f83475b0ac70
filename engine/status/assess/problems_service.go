package assess

import (
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// serviceProblems returns the problems of a virtual server and of its real servers.
func (a *Service) serviceProblems(policy string, s *status.ServiceStatus) []problem.Problem {
	if s.Open != nil {
		return s.Open
	}
	all := slices.Clone(s.Reported)
	for _, src := range s.Sources {
		if src.Problem != "" {
			all = append(all, sourceProblem(src))
		}
	}
	all = append(all, a.outageProblems(s)...)
	if !s.Leaving {
		for i := range s.Servers {
			all = append(all, serverProblems(s, &s.Servers[i])...)
		}
	}
	for i := range all {
		all[i].Policy, all[i].Service, all[i].ServiceName = policy, s.Service, s.Name
		if all[i].Name == problem.KernelRejected && s.Proxy != nil {
			all[i].Effect, all[i].Advice = rejectedByProxy, "LuaVS keeps retrying."
		}
	}
	return slices.DeleteFunc(all, s.Silence.Covers)
}

func sourceProblem(src status.SourceStatus) problem.Problem {
	p := problem.New(problem.SourceFailed, src.Source+": "+src.Problem).About(src.Source)
	if src.At.IsZero() && src.Servers == 0 {
		p.Effect, p.Advice = "gets no servers from a source", "Check that the source is reachable and that its entries are valid."
	}
	return p
}

func (a *Service) outageProblems(s *status.ServiceStatus) []problem.Problem {
	if !hasHadTimeToStart(s) || s.Leaving || s.Foreign {
		return nil
	}
	if s.Monitor {
		if len(s.Members) == 0 && slices.ContainsFunc(s.Servers, isStandby) {
			return []problem.Problem{problem.New(problem.RoleMissing, "every healthy server is a standby")}
		}
		return nil
	}
	// A gap in the network is a problem of the director, since one cause affects many virtual servers.
	missing := a.Gap
	if missing.Link != ServersLink && missing.Link != WeightLink {
		return nil
	}
	p := problem.New(problem.ServiceAffected, a.outageEvidence(s))
	p.Effect = missing.Effect
	p.FailingOpen = isFailingOpen(s)
	traffic := trafficSplitOf(s, serversThatFailClients(s))
	if missing.Link == WeightLink && !p.FailingOpen && traffic.favoursFailed() {
		p.Evidence += "; " + traffic.String()
	}
	p.BelowQuorum = a.lacksOnlyQuorum(s)
	if isRefusedByKernel(s) {
		p.Evidence = s.Problem
	}
	if hasProxyOutage(s) {
		p.Evidence = s.Proxy.Outage + "; " + p.Evidence
		p.Advice = s.Proxy.Advice
	}
	return []problem.Problem{p}
}

// lacksOnlyQuorum reports whether healthy real servers, such as backups, serve the clients although the quorum is lost.
func (a *Service) lacksOnlyQuorum(s *status.ServiceStatus) bool {
	isServingServer := func(m status.MemberStatus) bool { return m.Weight > 0 && !m.Guest }
	if s.Quorum != model.QuorumLost || !slices.ContainsFunc(s.Members, isServingServer) {
		return false
	}
	withQuorum := *s
	withQuorum.Quorum = model.QuorumGained
	missing := a.gapOf(&withQuorum)
	return missing.Link != ServersLink && missing.Link != WeightLink
}

// isStuckStandby reports whether a server would be a standby if the kernel had accepted its removal. That is a fault of
// the director, which kernel-rejected reports.
func isStuckStandby(s *status.ServiceStatus, srv *status.ServerStatus) bool {
	if s.View == nil || s.View.Rejected == nil {
		return false
	}
	intended := *s.View
	intended.Rejected = nil
	addr, err := netip.ParseAddrPort(srv.Addr)
	return err == nil && intended.Assess(addr).Standby
}

// IsDown reports whether a server of s has the problem [problem.ServerDown], even if that is silenced. A server
// that is draining or in maintenance never has it, because it may be stopped on purpose.
func IsDown(s *status.ServiceStatus, srv *status.ServerStatus) bool {
	if srv.IsForcedButDead() {
		return true
	}
	return srv.State == model.StateDown && !srv.Standby && !srv.Starting && !isStuckStandby(s, srv)
}

// IsUp reports whether a server is reported as up.
func IsUp(srv *status.ServerStatus) bool {
	return srv.State == model.StateUp && !srv.IsForcedButDead()
}

func serverProblems(s *status.ServiceStatus, srv *status.ServerStatus) (all []problem.Problem) {
	if IsDown(s, srv) {
		p := problem.New(problem.ServerDown, reasonOfState(srv))
		p.Since = srv.Since
		if s.Critical {
			p.Severity = problem.Critical
		}
		all = append(all, p)
	}
	if srv.Suspect != nil {
		p := problem.New(problem.ServerSuspect, srv.Suspect.Reason)
		p.Since = srv.Suspect.Since
		if srv.Suspect.Lasting {
			p.Effect = "suspect for over a minute, but not down"
		}
		all = append(all, p)
	}
	for i := range all {
		all[i].Server, all[i].Addr = srv.Name, srv.Addr
	}
	return all
}

func isStandby(s status.ServerStatus) bool { return s.Standby }
