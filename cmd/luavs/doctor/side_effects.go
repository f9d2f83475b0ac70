package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/ipvs"
)

// trackConnections is a fix that changes how the firewall treats every virtual server of the host.
const trackConnections = "sysctl -w net.ipv4.vs.conntrack=1"

// reportUntracked reports a finding whose fix is trackConnections.
func (e *ruleContext) reportUntracked(f Finding) {
	f.Fix, f.Advice = []string{trackConnections}, ""
	e.untracked = append(e.untracked, f)
}

// guardTracking returns such findings with a fix that is safe. It gets the commands that protect the other virtual
// servers or, if there are no such commands or it would hide clients by accident, it becomes advice.
func guardTracking(untracked []Finding, exams []*ruleContext) (guarded []Finding) {
	if len(untracked) == 0 {
		return nil
	}
	protection, harm := prepareTracking(exams)
	hidden, intended := hiddenClients(exams)
	var notes []string
	if hidden != "" {
		notes = append(notes, fmt.Sprintf("With %v=1, a source NAT rule will hide the clients of %s from its servers, "+
			"which then admit those that they ban.", vsConntrack, hidden))
	}
	if len(protection) > 0 {
		notes = append(notes, "The commands before the sysctl keep it from breaking other virtual servers.")
	}
	advice := strings.Join(notes, " ")
	for _, f := range untracked {
		fix := slices.Concat(protection, f.Fix)
		switch {
		case harm != "":
			f.Fix = nil
			f.Advice = strings.TrimSpace(fmt.Sprintf("This needs %v=1, but first change the firewall, since that would %s. %s", vsConntrack, harm, advice))
		case !intended:
			f.Fix = nil
			f.Advice = advice + " Servers whose gateway is the director need no source NAT, so you can exempt them from the rule. " +
				"If you accept the effect, run: " + strings.Join(fix, "; ")
		default:
			f.Fix, f.Advice = fix, advice
		}
		guarded = append(guarded, f)
	}
	return guarded
}

// prepareTracking examines the services as if the sysctl were set, and returns the fixes of what is new then, or else
// the harm that no command prevents.
func prepareTracking(exams []*ruleContext) (protection []string, harm string) {
	tracking := *exams[0].Facts // which all share
	tracking.sysctls = maps.Clone(tracking.sysctls)
	tracking.sysctls[vsConntrack] = 1
	var fixes [][]string
	for _, e := range exams {
		known := slices.Concat(e.findings, e.untracked)
		for _, f := range examineService(e.site, &tracking, e.service).findings {
			isKnown := slices.ContainsFunc(known, func(old Finding) bool { return old.Name == f.Name && old.Evidence == f.Evidence })
			switch {
			case isKnown || f.Severity == Unexamined:
			case len(f.Fix) == 0 || f.FixOn != "":
				return nil, fmt.Sprintf("cause %s in %s (%s)", f.Name, e.service.Name, f.Evidence)
			case !slices.ContainsFunc(fixes, func(fix []string) bool { return slices.Equal(fix, f.Fix) }):
				fixes = append(fixes, f.Fix)
			}
		}
	}
	return slices.Concat(fixes...), ""
}

// hiddenClients returns the first virtual server whose servers would take clients for the director, because the sysctl
// wakes an SNAT rule; empty if there is none. That is intended if all such rules were written for servers that need
// them. Otherwise it returns one for which it is not.
func hiddenClients(exams []*ruleContext) (service string, intended bool) {
	for _, e := range exams {
		needsIt := slices.ContainsFunc(e.untracked, func(f Finding) bool { return f.Name == SNATUntracked })
		for _, o := range e.sourceRulesUnderNAT() {
			isNeedless := o.Reach != firewall.Some && !needsIt
			if !o.SinglesOutServers() || isNeedless {
				return e.service.Name, false
			}
			service = cmp.Or(service, e.service.Name)
		}
	}
	return service, true
}

func (e *ruleContext) sourceRulesUnderNAT() (all []firewall.Obstacle) {
	for _, p := range e.pathsOf(e.service) {
		if p.server.Forward == ipvs.NAT {
			all = append(all, e.sourceRules(p, e.requests(p.at)[0])...)
		}
	}
	return all
}

// guardBackupOnly replaces the fixes that clear backup_only, if that sysctl may be what prevents a loop in any virtual
// server.
func guardBackupOnly(findings []Finding, exams []*ruleContext) {
	isBackupOnly := func(f Finding) bool { return f.Name == BackupOnly }
	hasOwnServer := func(e *ruleContext) bool { return e.ownServer().IsValid() }
	if !slices.ContainsFunc(findings, isBackupOnly) || !slices.ContainsFunc(exams, hasOwnServer) {
		return
	}
	for i, f := range findings {
		if isBackupOnly(f) {
			findings[i].Fix = []string{"ipvsadm --stop-daemon backup"}
			findings[i].Advice = "Skip this if the director is a backup."
		}
	}
}
