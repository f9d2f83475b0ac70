package assess

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
)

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
