package config

import (
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs/hostcheck"
)

// This file has the table of settings that a policy may contain, but that do nothing, or not what they say, with its
// other settings. luavs check and the status both show its hints.
//
// Its functions are pure. A combination that can be an error without breaking a released policy is one, and is not
// here.

// A HintDirector is what the table needs to know of the machine.
type HintDirector struct {
	Sysctls hostcheck.Sysctls
	Syncs   bool                  // a vrrp synchronises connections
	Has     func(netip.Addr) bool // whether an address is its own
}

// A HintServer is a real server with the weight that it has after a slow start.
type HintServer struct {
	*model.Server
	Weight int
	Advice []check.Advice // how its checks adjust the weight now
}

// A subject is the virtual server to which the rules are applied.
type subject struct {
	*model.Service
	HintDirector
	servers []HintServer
}

// IneffectiveSettings says which settings of a virtual server have no effect, and what to do. Its servers are passed
// separately, because a running one has more than it declares.
func IneffectiveSettings(service *model.Service, servers []HintServer, director HintDirector) (all []string) {
	if service.Spec.IsMonitor() {
		return nil
	}
	s := subject{service, director, servers}
	hinted := map[setting]bool{}
	for _, r := range rules {
		if hinted[r.setting] {
			continue
		}
		if text := r.hint(s); text != "" {
			hinted[r.setting] = true
			all = append(all, text)
		}
	}
	return all
}

// anyServer reports whether a server meets a condition.
func (s subject) anyServer(meets func(HintServer) bool) bool {
	return slices.ContainsFunc(s.servers, meets)
}

// serversOrStandIn returns the servers or, until a source has listed some, one with the settings that they will inherit.
func (s subject) serversOrStandIn() []HintServer {
	if len(s.servers) > 0 || len(s.Sources) == 0 || s.Join == nil {
		return s.servers
	}
	standIn, _ := s.Join(model.DynamicServer{Addr: s.Spec.Addr}) // Even a server with an invalid address inherits the settings.
	return []HintServer{{Server: &standIn}}
}

// namesOf lists the first servers that meet a condition; empty if none does.
func (s subject) namesOf(meets func(HintServer) bool) string {
	const maxNamed = 3
	var names []string
	for _, srv := range s.servers {
		if meets(srv) {
			names = append(names, srv.Name)
		}
	}
	return textfmt.ShortList(names, maxNamed, ", ")
}

func (s subject) schedulerIs(names ...string) bool { return slices.Contains(names, s.Spec.Scheduler) }

// ignoresWeights reports whether the scheduler only asks whether a weight is above 0.
func (s subject) ignoresWeights() bool { return s.schedulerIs("rr", "lc", "dh") }

// hasAllServers reports whether neither a source nor Lua code can bring more servers.
func (s subject) hasAllServers() bool { return len(s.Sources) == 0 && !s.CodeTraits.AddsServers }

// staysAtWeightOne reports whether a server has a weight that cannot be lowered, and that no Lua code raises.
func (s subject) staysAtWeightOne(srv HintServer) bool {
	return srv.Weight == 1 && !s.CodeTraits.SetsWeights
}

// hasOneInRotation reports whether clients never have more than one server to go to.
func (s subject) hasOneInRotation() bool {
	hasOnlyOne := s.hasAllServers() && len(s.servers) == 1
	return s.DeciderTraits.SelectsOne || hasOnlyOne
}

func (srv HintServer) startsSlowly() bool { return srv.SlowStart > 0 }

// needsReportToStart reports whether a server stays out after a start with an empty table until it has reported. A
// combiner gets the saved report, and a rule may be content with the other checks.
func (srv HintServer) needsReportToStart() bool {
	needsReport := func(c model.Check) bool {
		return c.ReportTimeout() > 0 && model.StartHealth(c.Initial).State != model.StateUp
	}
	needsAllChecks := srv.Combiner == nil && srv.Rule == nil
	return needsAllChecks && slices.ContainsFunc(srv.Checks, needsReport)
}

func (srv HintServer) degradesByShare() bool {
	return slices.ContainsFunc(srv.Checks, func(c model.Check) bool { return isShare(c.Degraded) })
}

// isAdvisedShareOfOne reports whether a check asks for a part of a weight of 1, which no other check raises.
func (srv HintServer) isAdvisedShareOfOne() bool {
	return srv.Weight == 1 && slices.ContainsFunc(srv.Advice, isShare) && !slices.ContainsFunc(srv.Advice, raisesWeightOne)
}

// wholeWeight is the percentage that leaves a weight as it is.
const wholeWeight = 100

// isShare reports whether an adjustment is a percentage that keeps a part of the weight.
func isShare(a check.Advice) bool {
	return a.Kind == check.ScaleWeight && a.Value > 0 && a.Value < wholeWeight
}

// raisesWeightOne reports whether an adjustment makes more of a weight of 1.
func raisesWeightOne(a check.Advice) bool {
	switch a.Kind {
	case check.SetWeight:
		return a.Value > 1
	case check.AddWeight:
		return a.Value > 0
	case check.ScaleWeight:
		return a.Value > wholeWeight
	}
	return false
}
