package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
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

// longestReboot is how long a director may stay away after a clean stop before that is a problem.
const longestReboot = 15 * time.Minute

// overdueDirectors returns a problem for each director that has stopped cleanly, and should be back by now.
func overdueDirectors(s status.Status) []problem.Problem {
	// Both VRRP and share notice a stop, and one problem is enough.
	all := stopsSeenByVRRP(s.VIPs)
	if s.Share != nil {
		all = stopsSeenByShare(s.Share, s.VIPs)
	}
	slices.SortStableFunc(all, func(a, b problem.Problem) int { return cmp.Compare(a.Part, b.Part) })
	return slices.DeleteFunc(all, func(p problem.Problem) bool { return s.Now.Before(p.Since) })
}

// stopProblem returns a problem that may begin only in the future.
func stopProblem(director string, at time.Time) problem.Problem {
	evidence := fmt.Sprintf("%s stopped at %s, and has not returned", director, at.Local().Format("2006-01-02 15:04 MST"))
	p := problem.New(problem.DirectorStopped, evidence).About(director)
	p.Since = at.Add(longestReboot)
	return p
}

func stopsSeenByVRRP(vips []vrrp.Status) (all []problem.Problem) {
	for _, vip := range vips {
		for addr, at := range vip.Stopped {
			p := stopProblem(addr.String(), at)
			p.VIP, p.VIPName = vip.String(), vip.Name
			p.Advice = "Start that director. If it is gone for good, run luavs resume with the name of the vrrp."
			all = append(all, p)
		}
	}
	return all
}

func stopsSeenByShare(s *cluster.Status, vips []vrrp.Status) (all []problem.Problem) {
	for name, at := range s.Stopped {
		all = append(all, stopProblem(name, at))
	}
	for _, peer := range s.Peers {
		// A peer with a problem has returned, but does not share.
		if peer.Stopped.IsZero() || PeerProblem(peer, vips) != "" {
			continue
		}
		p := stopProblem(phrase.PeerTitle(peer), peer.Stopped).About(peer.Address.String())
		p.Advice = "Start that director. If it is gone for good, remove it from the peers in the policy."
		all = append(all, p)
	}
	return all
}

// maxDifferingNames is how many virtual servers the text of a difference names.
const maxDifferingNames = 5

// overdueDifferences returns at most one problem. It has no subject, so that it has the same key on all directors.
func overdueDifferences(s *cluster.Status) []problem.Problem {
	if s == nil {
		return nil
	}
	var texts, services []string
	for _, d := range s.Differences {
		if d.IsOverdue {
			texts = append(texts, DifferenceText(s, d))
			services = append(services, d.Services...)
		}
	}
	if texts == nil {
		return nil
	}
	p := problem.New(problem.PeerDiffers, strings.Join(texts, "; "))
	p.Services = phrase.Distinct(services)
	return []problem.Problem{p}
}

// DifferenceText says in what a peer differs from this director.
func DifferenceText(s *cluster.Status, d cluster.Difference) string {
	peer := d.Peer.String()
	if i := slices.IndexFunc(s.Peers, func(p cluster.Peer) bool { return p.Address == d.Peer }); i >= 0 {
		peer = phrase.PeerName(s.Peers[i])
	}
	who := peer
	if d.IsHere {
		who = "unlike " + peer + ", this director"
	}
	services := textfmt.ShortList(d.Services, maxDifferingNames, ", ")
	switch d.Kind {
	case cluster.DiffersInService:
		return who + " lacks " + services
	case cluster.DiffersInVIP:
		return who + " lacks the VIP of " + services
	case cluster.DiffersInAbility:
		return who + " cannot serve " + services + phrase.InParentheses(d.Obstacle)
	case cluster.DiffersInServers:
		return who + " lists other servers for " + services
	case cluster.DiffersInID:
		return fmt.Sprintf("%s has the id %d for %s, and this director has %d", who, d.PeerID, d.VIP, d.ID)
	case cluster.DiffersInNotifier:
		return who + " has no notifier"
	}
	return fmt.Sprintf("%s differs (%s) in %s", who, d.Kind, services)
}
