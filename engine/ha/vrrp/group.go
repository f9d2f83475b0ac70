package vrrp

import (
	"cmp"
	"slices"
	"time"
)

// The members of a group have their VIPs on the same director. The fault of one makes all ineligible, and none takes over
// before all are due.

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

// member is what a machine knows of its group.
type member struct {
	// isBlocked is true while some member is not due to take over. mustRelease is true if that member does not hold its
	// VIPs, so that the others cannot keep theirs.
	isBlocked   bool
	mustRelease bool

	// isFollower is true for all members but the first.
	isFollower bool
}

// tickTogether is tick for the machines of a group. They take over only when all are due, and step back as
// soon as one does.
func tickTogether(now time.Time, all []*machine) {
	alignRoles(now, all)

	var shared member
	for _, m := range all {
		if m.isWaiting(now) {
			shared.isBlocked = true
			shared.mustRelease = shared.mustRelease || !m.holds
		}
	}
	for i, m := range all {
		m.member = shared
		m.member.isFollower = i > 0
		m.tick(now)
	}
}

// alignRoles resolves a group that has both masters and backups. If a backup follows another director, the masters step
// back. Otherwise, the backups take over immediately.
func alignRoles(now time.Time, all []*machine) {
	hasMaster := slices.ContainsFunc(all, func(m *machine) bool { return m.role == master })
	if !hasMaster {
		return
	}
	hasLost := slices.ContainsFunc(all, func(m *machine) bool {
		return m.isWaiting(now) && m.current.IsValid() && !m.holds
	})
	for _, m := range all {
		if hasLost && m.role == master {
			m.stepBack(now)
		} else if !hasLost && m.isWaiting(now) {
			m.await(now, wait{cause: "its group is master"})
		}
	}
}

// isWaiting reports whether the machine is a backup that is not due to take over.
func (m *machine) isWaiting(now time.Time) bool { return m.role == backup && now.Before(m.deadline) }

// stepBack asks the other directors to take over, and serves for as long as that should take.
func (m *machine) stepBack(now time.Time) {
	m.role = backup
	m.reason = "another director is master of its group"
	m.out = actions{adverts: []uint8{noPriority}}
	m.await(now.Add(m.handOverTime()), wait{cause: "no other director has taken over its group"})
}

// leavesTieToGroup reports whether a master still waits for the first member to settle a tie, which it does for two
// intervals. The order of two directors' addresses can differ between networks, and then both would step back.
func (m *machine) leavesTieToGroup(now time.Time) bool {
	hasWaited := m.rivalry.rival.IsValid() && now.Sub(m.rivalry.since) >= 2*m.every
	return m.member.isFollower && !hasWaited
}

// isStuck reports whether a backup has long heard no master, while another member of its group does.
func (m *machine) isStuck(now time.Time) bool {
	isLongVacant := m.wait.vacant && now.Sub(m.deadline) > m.downInterval(m.every)
	return m.role == backup && m.member.isBlocked && isLongVacant
}
