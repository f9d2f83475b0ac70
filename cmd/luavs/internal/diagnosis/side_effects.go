package diagnosis

import (
	"fmt"
	"maps"
	"slices"

	"luavs/cmd/luavs/internal/diagnosis/firewall"
	"luavs/ipvs"
)

// trackConnections is a fix that changes how the firewall treats every virtual server of the host.
const trackConnections = "sysctl -w net.ipv4.vs.conntrack=1"

// guardTracking makes that fix safe. It gets the commands that protect the other virtual servers or, if there are no
// such commands, it becomes advice.
func guardTracking(findings []Finding, site Site, facts *Facts) {
	tracks := func(f Finding) bool { return slices.Contains(f.Fix, trackConnections) }
	if !slices.ContainsFunc(findings, tracks) {
		return
	}
	protection, harm := prepareTracking(site, facts)
	for i, f := range findings {
		switch {
		case !tracks(f):
		case harm != "":
			findings[i].Fix = nil
			findings[i].Advice = fmt.Sprintf("This needs %v=1, but first change the firewall, since that would %s.", vsConntrack, harm)
		case len(protection) > 0:
			findings[i].Fix = slices.Concat(protection, f.Fix)
			findings[i].Advice = "The commands before the sysctl keep it from breaking other virtual servers."
		}
	}
}

// prepareTracking examines the site as if the sysctl were set, and returns the fixes of what is new then, or else
// the harm that no command prevents.
func prepareTracking(site Site, facts *Facts) (protection []string, harm string) {
	tracking := *facts
	tracking.sysctls = maps.Clone(facts.sysctls)
	tracking.sysctls[vsConntrack] = 1
	var fixes [][]string
	for _, s := range site.Services {
		now, then := examineService(site, facts, s), examineService(site, &tracking, s)
		if now.wouldHideClients() {
			return nil, "hide the clients of " + s.Name + " from its servers, through a source NAT rule"
		}
		for _, f := range then.findings {
			isKnown := slices.ContainsFunc(now.findings, func(old Finding) bool { return old.Name == f.Name && old.Evidence == f.Evidence })
			switch {
			case isKnown || f.Severity == Unexamined:
			case len(f.Fix) == 0 || f.FixOn != "":
				return nil, fmt.Sprintf("cause %s in %s (%s)", f.Name, s.Name, f.Evidence)
			case !slices.ContainsFunc(fixes, func(fix []string) bool { return slices.Equal(fix, f.Fix) }):
				fixes = append(fixes, f.Fix)
			}
		}
	}
	return slices.Concat(fixes...), ""
}

// wouldHideClients reports whether a dormant SNAT rule covers NAT servers that work without it. They could no longer
// tell their clients apart, and would admit those that they ban.
func (e *exam) wouldHideClients() bool {
	isCertain := func(o firewall.Obstacle) bool { return o.Reach != firewall.Some }
	isCovered := func(p path) bool {
		return p.server.Forward == ipvs.NAT && slices.ContainsFunc(e.sourceRules(p, e.requests(p.at)[0]), isCertain)
	}
	needsIt := slices.ContainsFunc(e.findings, func(f Finding) bool { return f.Name == SNATUntracked })
	return !needsIt && slices.ContainsFunc(e.pathsOf(e.service), isCovered)
}
