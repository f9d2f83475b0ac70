package vrrp

import (
	"cmp"
	"time"
)

// A group has the instances that fail over together, sorted by name. Most groups have one member.
type group struct {
	members []*instance

	// due is the time of the next step. The zero time means immediately.
	due time.Time
}

// groupsOf puts each instance into a new group. One that is no longer declared gets a group of its own, so that it
// does not take the other members with it.
func groupsOf(all []*instance) []*group {
	var groups []*group
	byName := map[string]*group{}
	for _, in := range all {
		name := in.Spec.Group
		if in.end == removed {
			name = ""
		}
		g := byName[name]
		if g == nil || name == "" {
			g = &group{}
			byName[name] = g
			groups = append(groups, g)
		}
		g.members = append(g.members, in)
		in.group = g
	}
	return groups
}

// step does all that is due. No member acts before all have decided.
func (g *group) step(now time.Time) {
	outdone := g.whyOutdone(now)
	var electing []*machine
	for _, in := range g.members {
		f := g.eligibilityOf(in)
		in.isCandidate = f.isEligible()
		f.Unfit = cmp.Or(f.Unfit, outdone)
		f.HasFault = f.HasFault || outdone != ""
		in.decide(now, f)
		if in.isElecting {
			electing = append(electing, &in.machine)
		}
	}
	tickTogether(now, electing)

	g.due = now.Add(idleWait)
	for _, in := range g.members {
		in.act(now)
		g.due = earlier(g.due, in.next(now))
	}
}

// whyOutdone returns why another director should have the VIPs of a member, and so of all, or "".
func (g *group) whyOutdone(now time.Time) string {
	reason := ""
	for _, in := range g.members {
		in.standings.forgetSilent(now, in.machine.rules)
		reason = cmp.Or(reason, in.standings.whyOutdone(g.eligibilityOf(in)))
	}
	return reason
}

// eligibilityOf returns the eligibility of a member, for which that of all others counts too.
func (g *group) eligibilityOf(in *instance) eligibility {
	f := in.ownEligibility()
	for _, other := range g.members {
		if other != in {
			f = f.withMember(other.Spec, other.ownEligibility())
		}
	}
	return f
}

// isOver reports whether all members have finished.
func (g *group) isOver() bool {
	for _, in := range g.members {
		if !in.isOver() {
			return false
		}
	}
	return true
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
