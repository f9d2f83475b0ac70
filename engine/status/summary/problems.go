package summary

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// This file makes the list of problems from the facts in a status. A status from the engine already has the list,
// with the time at which each problem began.

// DirectorProblems returns the problems that are not about one virtual server.
func DirectorProblems(s status.Status) []problem.Problem {
	if s.Open != nil {
		return s.Open
	}
	all := slices.Concat(FindingProblems(s.Findings), unconfirmedVIPs(s.Findings), s.Reported)
	for _, vip := range s.VIPs {
		all = append(all, vacancyProblems(vip, s.Share)...)
		if s.OnlyVIPs {
			all = append(all, floatingProblems(vip, s.Share)...)
		} else {
			all = append(all, vipProblems(vip)...)
		}
	}
	all = append(all, clusterProblems(s.Share, s.VIPs)...)
	all = append(all, overdueDirectors(s)...)
	all = append(all, overdueDifferences(s.Share)...)
	if len(s.Policies) == 0 {
		all = append(all, problem.New(problem.NoPolicy, "LuaVS is running, but manages no virtual servers"))
	}
	return all
}

// FindingProblems returns the findings that affect clients as problems.
func FindingProblems(findings []status.Finding) (all []problem.Problem) {
	for _, f := range findings {
		if f.IsProblem() {
			all = append(all, problem.Problem{
				Name: problem.Name(f.Name), Severity: problem.Critical, Services: f.Services,
				Effect: strings.TrimSuffix(f.Effect, "."), Evidence: f.Evidence, Fix: f.Fix, FixOn: f.FixOn, Advice: f.Advice,
			})
		}
	}
	return all
}

// Remedy returns what to do about a problem, in one line.
func Remedy(p problem.Problem) string {
	return status.Finding{Fix: p.Fix, FixOn: p.FixOn, Advice: p.Advice}.Remedy()
}

// vipProblems returns what is wrong with a vrrp or an announce. A yield that has worked is no problem.
func vipProblems(s vrrp.Status) (all []problem.Problem) {
	add := func(name problem.Name, evidence, part string) {
		p := problem.New(name, evidence).About(part)
		p.VIP = s.String()
		p.VIPName = s.Name
		if name == problem.VIPUnfit && failedService(s) != "" {
			p.Advice = "Check that another director holds the VIPs, and repair what the tracked check tests."
		}
		all = append(all, p)
	}
	switch {
	case s.Unfit != "" && s.State == vrrp.Master:
		add(problem.VIPUnfit, "this director is ineligible, but no other has taken over: "+s.Unfit, "")
	case s.Unfit != "" && s.Yield.Since.IsZero():
		add(problem.VIPUnfit, "this director is ineligible: "+s.Unfit, "")
	}
	for _, t := range s.Tracked {
		if failure := t.Failure(); failure != "" && failure != s.Unfit {
			add(problem.TrackFailed, failure, t.Name)
		}
	}
	for _, text := range s.Problems {
		add(problem.VIPFault, text, text)
	}
	if s.MasterNotRepeated {
		add(problem.MasterNotRepeated,
			"this director keeps becoming ineligible, so LuaVS withholds the repeat of master; what an unfit handler has stopped is still stopped", "")
	}
	if s.LostPeer.IsValid() {
		add(problem.PeerGone, fmt.Sprintf("lost contact with %v; that director is gone, so there is no backup now", s.LostPeer), "")
	}
	for _, peer := range s.Missing {
		if peer != s.LostPeer {
			add(problem.PeerGone, fmt.Sprintf("lost contact with %v, which did not shut down cleanly", peer), peer.String())
			all[len(all)-1].Effect = "has lost one of its directors"
		}
	}
	return all
}

// peerProblem returns why commands do not reach a peer that needs them, or "". Only VRRP can tell a peer that is still
// stopped from one that has returned without share.
func peerProblem(peer cluster.Peer, vips []vrrp.Status) string {
	if peer.State != cluster.PeerStopped {
		return peer.Problem
	}
	addr := peer.Address.Addr()
	for _, vip := range vips {
		if vip.Master == addr || slices.Contains(vip.Heard, addr) {
			return fmt.Sprintf("%v takes part in %v, but does not call share or cannot be reached on port %d", addr, vip, peer.Address.Port())
		}
	}
	return ""
}

func clusterProblems(s *cluster.Status, vips []vrrp.Status) (all []problem.Problem) {
	if s == nil {
		return nil
	}
	for _, text := range s.Problems {
		switch {
		case len(s.Directors) > 0:
			all = append(all, problem.New(problem.ClusterDisagrees, text).About(text))
		case len(s.Peers) > 0:
			all = append(all, problem.New(problem.PeerUnreachable, text))
		default:
			all = append(all, problem.New(problem.ClusterUnreachable, text))
		}
	}
	for _, peer := range s.Peers {
		if text := peerProblem(peer, vips); text != "" {
			all = append(all, problem.New(problem.PeerUnreachable, text).About(peer.Address.String()))
		}
	}
	for _, name := range s.Missing {
		all = append(all, problem.New(problem.DirectorGone, name+" has left etcd without stopping cleanly").About(name))
	}
	if s.CutOff {
		all = append(all, problem.New(problem.CutOff, "Other directors reach them, so they stay in rotation"))
	}
	return all
}

// serviceProblems returns the problems of a virtual server and of its real servers. The row has its totals and troubles.
func (r *ServiceSummary) serviceProblems(s *status.ServiceStatus, missing gap) []problem.Problem {
	if s.Open != nil {
		return s.Open
	}
	all := slices.Clone(s.Reported)
	for _, src := range s.Sources {
		if src.Problem != "" {
			all = append(all, sourceProblem(src))
		}
	}
	all = append(all, r.outageProblems(s, missing)...)
	if !s.Leaving {
		for i := range s.Servers {
			all = append(all, serverProblems(s, &s.Servers[i])...)
		}
	}
	for i := range all {
		all[i].Policy, all[i].Service, all[i].ServiceName = r.Policy, s.Service, s.Name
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

func (r *ServiceSummary) outageProblems(s *status.ServiceStatus, missing gap) []problem.Problem {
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
	if missing.link != serversLink && missing.link != weightLink {
		return nil
	}
	p := problem.New(problem.ServiceAffected, r.outageEvidence(s))
	p.Effect = missing.effect
	p.FailingOpen = isFailingOpen(s)
	traffic := trafficSplitOf(s, serversThatFailClients(s))
	if missing.link == weightLink && !p.FailingOpen && traffic.favoursFailed() {
		p.Evidence += "; " + traffic.String()
	}
	p.BelowQuorum = r.lacksOnlyQuorum(s)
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
func (r *ServiceSummary) lacksOnlyQuorum(s *status.ServiceStatus) bool {
	isServingServer := func(m status.MemberStatus) bool { return m.Weight > 0 && !m.Guest }
	if s.Quorum != model.QuorumLost || !slices.ContainsFunc(s.Members, isServingServer) {
		return false
	}
	withQuorum := *s
	withQuorum.Quorum = model.QuorumGained
	missing := r.gapOf(&withQuorum)
	return missing.link != serversLink && missing.link != weightLink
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

// isUp reports whether a server is reported as up.
func isUp(srv *status.ServerStatus) bool {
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
