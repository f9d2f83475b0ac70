package diagnosis

import (
	"context"
	"slices"
	"time"

	"luavs/cmd/luavs/internal/diagnosis/probe"
	"luavs/ipvs"
)

// An Examiner examines this host again and again, as the daemon does. It reads the cheap facts each time. Where they
// leave open whether clients are served, it follows up with one of the costly steps of [Inspect] and [Facts.Probe].
// The zero Examiner is ready to use.
type Examiner struct {
	absentVIPs []probe.Question  // another director may have them
	idleMarks  []ipvs.ServiceKey // there may just be no clients

	unclaimed inquiry[probe.Question]
	unmarked  inquiry[ipvs.ServiceKey]
}

// Examine returns the findings about a site. It starts no program and sends no packet.
func (x *Examiner) Examine(site Site) []Finding { return x.examine(site, Read(site)) }

func (x *Examiner) examine(site Site, f *Facts) []Finding {
	x.absentVIPs, x.idleMarks = f.absentVIPs(site), idleMarks(site)
	f.owners, f.unmarked = map[neighbour][]probe.MAC{}, map[ipvs.ServiceKey]bool{}
	for _, q := range x.absentVIPs {
		if x.unclaimed.hasConfirmed(q) {
			f.owners[neighbour{q.Link, q.Addr}] = nil
		}
	}
	for _, key := range x.idleMarks {
		f.unmarked[key] = x.unmarked.hasConfirmed(key)
	}
	return Examine(site, f)
}

// FollowUp pursues what the last examination has left open, which can take seconds. It reports whether to examine the
// host and follow up again soon, because a fault is being confirmed.
func (x *Examiner) FollowUp(ctx context.Context, now time.Time) (again bool) {
	wasUndecided := x.isUndecided()
	x.unclaimed.update(x.absentVIPs, now, func(all []probe.Question) []probe.Question { return unanswered(ctx, all) })
	x.unmarked.update(x.idleMarks, now, func(all []ipvs.ServiceKey) []ipvs.ServiceKey { return withoutMarkRule(ctx, all) })
	return wasUndecided || x.isUndecided()
}

func (x *Examiner) isUndecided() bool { return x.unclaimed.isUndecided() || x.unmarked.isUndecided() }

// absentVIPs returns a question for each VIP that this host lacks and LuaVS does not manage, if its network can be asked.
func (f *Facts) absentVIPs(site Site) (all []probe.Question) {
	seen := map[probe.Question]bool{}
	for _, s := range site.Services {
		vip := s.Addr.Addr()
		_, floating := site.Floating[vip]
		if !vip.IsValid() || floating || f.holds(vip) {
			continue
		}
		q, canAsk := f.questionForVIP(f.clientLink(vip), vip)
		if canAsk && !seen[q] {
			seen[q] = true
			all = append(all, q)
		}
	}
	return all
}

// idleMarks returns the firewall marks that get no new connections.
func idleMarks(site Site) (all []ipvs.ServiceKey) {
	for _, s := range site.Services {
		if s.FWMark != 0 && !s.Load.Busy {
			all = append(all, s.ServiceKey)
		}
	}
	return all
}

// unanswered returns the questions that were sent, and that no host has answered.
func unanswered(ctx context.Context, questions []probe.Question) (all []probe.Question) {
	answers, _ := probe.Neighbours(ctx, questions) // what could not be asked has no entry, and remains a hint
	for q, owners := range answers {
		if len(owners) == 0 {
			all = append(all, q)
		}
	}
	return all
}

// withoutMarkRule returns the firewall marks that no rule sets. It returns none unless it could read all filters.
func withoutMarkRule(ctx context.Context, marks []ipvs.ServiceKey) []ipvs.ServiceKey {
	var site Site
	for _, key := range marks {
		site.Services = append(site.Services, Service{Service: ipvs.Service{ServiceKey: key}})
	}
	f := Read(site)
	f.inspection = &inspection{}
	f.readFilters(site, systemRunner(ctx))
	if f.hiddenFilters {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(marks), func(key ipvs.ServiceKey) bool { return !f.unmarked[key] })
}
