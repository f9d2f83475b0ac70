package assess

import (
	"fmt"
	"slices"
	"strings"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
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

// PeerProblem returns why commands do not reach a peer that needs them, or "". Only VRRP can tell a peer that is still
// stopped from one that has returned without share.
func PeerProblem(peer cluster.Peer, vips []vrrp.Status) string {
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
		if text := PeerProblem(peer, vips); text != "" {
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

// FirstNamed returns the first problem of a kind.
func FirstNamed(all []problem.Problem, name problem.Name) (problem.Problem, bool) {
	at := slices.IndexFunc(all, func(p problem.Problem) bool { return p.Name == name })
	if at < 0 {
		return problem.Problem{}, false
	}
	return all[at], true
}
