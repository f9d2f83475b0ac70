package config

import (
	"fmt"
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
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

// A setting is the name of a field, as a policy has it.
type setting string

// A rule finds one situation in which a setting has no effect. Its hint is empty in any other.
type rule struct {
	setting setting
	hint    func(subject) string
}

// rules is the table. A setting gets the hint of its first rule that applies, so the most basic cause comes first.
var rules = []rule{
	{"scheduler", destinationHashOfOneAddress},
	{"scheduler", connectionCountUnderOnePacket},
	{"scheduler", activeCountOfUDP},
	{"scheduler_flags", unknownSchedulerFlags},
	{"pe", sipWithoutUDP},
	{"pe", engineWithoutPersistence},

	{"policy", policyWeightsIgnored},
	{"weight", weightsIgnored},
	{"degraded_weight", degradedWeightIgnored},
	{"degraded_weight", degradedShareOfWeightOne},
	{"check", checkShareOfWeightOne},
	{"slow_start", slowStartAlone},
	{"slow_start", slowStartIgnored},
	{"slow_start", slowStartAtWeightOne},
	{"hold_down", holdDownWithoutChecks},
	{"check.ttl", reportsLostByProxy},
	{"upper_threshold", thresholdUnderOnePacket},

	{"observe", observeUnsupported},
	{"observe", observeAlone},
	{"observe", observeBelowOneServer},
	{"observe", observeWithoutSysctls},

	{"virtual_server", wildcardVIP},
	{"virtual_server", loopbackVIP},
	{"forward", localForwardingOfRemoteServer},
	{"real_server", linkLocalServer},
	{"sync", mixedFamiliesWithSync},
}

func destinationHashOfOneAddress(s subject) string {
	if s.Spec.FWMark != 0 || !s.schedulerIs("dh") || s.hasOneInRotation() {
		return ""
	}
	return "the scheduler dh sends all clients to one server, because it hashes the VIP; use mh to hash the client's address"
}

func connectionCountUnderOnePacket(s subject) string {
	if !s.Spec.OnePacket || s.Sysctls.Proxy || !s.schedulerIs("lc", "wlc", "sed", "nq", "ovf") || s.hasOneInRotation() {
		return ""
	}
	return fmt.Sprintf(`the scheduler %s sends all datagrams to one server, because one_packet leaves no connections to count; set scheduler = "wrr"`, s.Spec.Scheduler)
}

func activeCountOfUDP(s subject) string {
	if s.Spec.Protocol != ipvs.UDP || s.Sysctls.Proxy || !s.schedulerIs("sed", "nq", "ovf") || s.hasOneInRotation() {
		return ""
	}
	return fmt.Sprintf("the scheduler %s sends all clients to one server, because it counts active connections, and UDP connections never count as active; use wlc or wrr", s.Spec.Scheduler)
}

func unknownSchedulerFlags(s subject) string {
	unused := s.Spec.SchedFlags
	if s.schedulerIs("sh", "mh") {
		unused &^= ipvs.SchedFlag1 | ipvs.SchedFlag2
	}
	if unused == 0 {
		return ""
	}
	return "scheduler_flags has a flag that the scheduler " + s.Spec.Scheduler + " ignores; remove it"
}

func engineWithoutPersistence(s subject) string {
	if s.Spec.PE == "" || s.Spec.Persistence > 0 {
		return ""
	}
	return `pe does not keep a call on one server without persistence; add persistence = "2m"`
}

func sipWithoutUDP(s subject) string {
	if s.Spec.PE != "sip" || s.Spec.FWMark != 0 || s.Spec.Protocol == ipvs.UDP {
		return ""
	}
	return `pe has no effect, because the kernel reads SIP only over UDP; remove it, or set protocol = "udp"`
}

// becauseOfScheduler is the hint for whatever needs a scheduler that uses weights.
func (s subject) becauseOfScheduler(what string) string {
	return fmt.Sprintf("%s has no effect, because the scheduler %s treats all weights above 0 alike; use wrr", what, s.Spec.Scheduler)
}

// andLargerWeights completes that hint for a setting that lowers the weight of the servers that have it, so that the
// operator needs one attempt.
func (s subject) andLargerWeights(has func(HintServer) bool) string {
	if !s.anyServer(func(srv HintServer) bool { return s.staysAtWeightOne(srv) && has(srv) }) {
		return ""
	}
	return ", and weights above 1, such as weight = 100"
}

func policyWeightsIgnored(s subject) string {
	if !s.DeciderTraits.SetsWeights || !s.ignoresWeights() {
		return ""
	}
	return s.becauseOfScheduler("the weighting by the policy")
}

// weightsIgnored spares a policy that selects one server, because it may do so by weight.
func weightsIgnored(s subject) string {
	first := slices.IndexFunc(s.servers, func(srv HintServer) bool { return srv.Weight > 0 })
	if first < 0 || !s.ignoresWeights() || s.hasOneInRotation() {
		return ""
	}
	differs := func(srv HintServer) bool { return srv.Weight > 0 && srv.Weight != s.servers[first].Weight }
	if !s.anyServer(differs) {
		return ""
	}
	return s.becauseOfScheduler("giving servers different weights")
}

func degradedWeightIgnored(s subject) string {
	keepsSomeWeight := func(c model.Check) bool { return c.Degraded.Value > 0 }
	isAffected := func(srv HintServer) bool { return slices.ContainsFunc(srv.Checks, keepsSomeWeight) }
	if !s.ignoresWeights() || !s.anyServer(isAffected) {
		return ""
	}
	return s.becauseOfScheduler("degraded_weight") + s.andLargerWeights(HintServer.degradesByShare)
}

func degradedShareOfWeightOne(s subject) string {
	return s.becauseOfWeightOne("degraded_weight", HintServer.degradesByShare)
}

// checkShareOfWeightOne need not guess from the code whether a check raises the weight, because it has their current
// advice. It spares a server that gets the hint for its degraded_weight, which has the same fix.
func checkShareOfWeightOne(s subject) string {
	if s.CodeTraits.AssignsWeights {
		return ""
	}
	names := s.namesOf(func(srv HintServer) bool {
		hasOtherHint := srv.degradesByShare() && s.staysAtWeightOne(srv)
		return srv.isAdvisedShareOfOne() && !hasOtherHint
	})
	return weightOneHint("the percentage from a check", names)
}

// becauseOfWeightOne is the hint for a setting that lowers the weight of the servers that have it.
func (s subject) becauseOfWeightOne(what setting, has func(HintServer) bool) string {
	names := s.namesOf(func(srv HintServer) bool { return s.staysAtWeightOne(srv) && has(srv) })
	return weightOneHint(what, names)
}

// weightOneHint returns "" if there are no names of servers.
func weightOneHint(what setting, names string) string {
	if names == "" {
		return ""
	}
	return fmt.Sprintf("%s has no effect on %s, because a weight of 1 cannot be lowered; give all servers larger weights, such as weight = 100", what, names)
}

// slowStartAlone spares ovf, for which the weight is a limit of connections.
func slowStartAlone(s subject) string {
	if !s.hasOneInRotation() || s.schedulerIs("ovf") || !s.anyServer(HintServer.startsSlowly) {
		return ""
	}
	return "slow_start has no effect, because the only server in rotation gets all clients, whatever its weight; remove it"
}

func slowStartIgnored(s subject) string {
	if !s.ignoresWeights() || !s.anyServer(HintServer.startsSlowly) {
		return ""
	}
	return s.becauseOfScheduler("slow_start") + s.andLargerWeights(HintServer.startsSlowly)
}

func slowStartAtWeightOne(s subject) string {
	return s.becauseOfWeightOne("slow_start", HintServer.startsSlowly)
}

// holdDownWithoutChecks spares sources, because a registry can report a server as down.
func holdDownWithoutChecks(s subject) string {
	isHeldDown := func(srv HintServer) bool { return srv.HoldDown.Base > 0 }
	canBeHeldDown := func(srv HintServer) bool { return isHeldDown(srv) && len(srv.Checks) > 0 }
	if !s.hasAllServers() || !s.anyServer(isHeldDown) || s.anyServer(canBeHeldDown) {
		return ""
	}
	return "hold_down has no effect, because a server without a health check never goes down; add a check"
}

// reportsLostByProxy spares a policy that selects one server. Its reports may say which one that is, so none may start
// as up.
func reportsLostByProxy(s subject) string {
	if !s.Sysctls.Proxy || s.DeciderTraits.SelectsOne {
		return ""
	}
	servers := s.serversOrStandIn()
	startsWithoutReport := func(srv HintServer) bool { return !srv.needsReportToStart() }
	if len(servers) == 0 || slices.ContainsFunc(servers, startsWithoutReport) {
		return ""
	}
	return `after a restart of the proxy, clients are refused until the next report to check.ttl; ` +
		`set its initial = "up" and add an active check such as check.tcp, unless the reports choose a primary`
}

func thresholdUnderOnePacket(s subject) string {
	hasLimit := func(srv HintServer) bool { return srv.Destination.UpperThreshold > 0 }
	if !s.Spec.OnePacket || s.Sysctls.Proxy || !s.anyServer(hasLimit) {
		return ""
	}
	return "upper_threshold has no effect, because one_packet leaves no connections to count; remove one of them"
}

func observeUnsupported(s subject) string {
	if !s.Observe.IsRequested() {
		return ""
	}
	return hostcheck.ObserveHint(s.Spec)
}

func observeAlone(s subject) string {
	if !s.Observe.IsRequested() || !s.hasOneInRotation() {
		return ""
	}
	return "observe has no effect with fewer than two real servers in rotation, because the last one always stays"
}

func observeBelowOneServer(s subject) string {
	const all = 100 // percent
	servers := len(s.servers)
	if !s.Observe.IsRequested() || !s.hasAllServers() || servers == 0 || float64(servers)*s.Observe.Percent >= all {
		return ""
	}
	return fmt.Sprintf("observe has no effect, because %g%% of %d servers is less than one; raise its max", s.Observe.Percent, servers)
}

// observeWithoutSysctls names all the sysctls that are missing, so that the operator needs one attempt.
func observeWithoutSysctls(s subject) string {
	if !s.Observe.IsRequested() || s.Sysctls.Proxy {
		return ""
	}
	const templates, flows = " net.ipv4.vs.expire_quiescent_template=1", " net.ipv4.vs.expire_nodest_conn=1"
	const sticks = "observe has no effect on known clients, because persistence returns them to a suspect server; run sysctl -w"
	switch {
	case s.Sysctls.ReturnsClients(s.Spec) && !s.Sysctls.ExpireFlows:
		return sticks + templates + flows
	case s.Sysctls.ReturnsClients(s.Spec):
		return sticks + templates
	case !s.Sysctls.ExpireFlows:
		return "observe cannot move clients that are already connecting to a suspect server; run sysctl -w" + flows
	}
	return ""
}

func wildcardVIP(s subject) string {
	vip := s.Spec.Addr.Addr()
	if !vip.IsUnspecified() || s.Sysctls.Proxy {
		return ""
	}
	return fmt.Sprintf("the VIP %v gets no clients, because IPVS has no wildcard address; use the address that clients connect to, or a firewall mark", vip)
}

// loopbackVIP follows crosses_local_route_boundary in net/netfilter/ipvs/ip_vs_xmit.c.
func loopbackVIP(s subject) string {
	vip := s.Spec.Addr.Addr()
	if !vip.IsLoopback() || s.Sysctls.Proxy {
		return ""
	}
	names := s.namesOf(s.isRemote)
	if names == "" {
		return ""
	}
	return fmt.Sprintf("clients of the VIP %v cannot reach %s, because IPVS does not forward from a loopback address to other machines; use another address of this machine, or --dataplane proxy", vip, names)
}

// isRemote reports whether a server is on another machine. A backup lacks the VIP, but will have it as the master.
func (s subject) isRemote(srv HintServer) bool {
	host := srv.Destination.Addr.Addr()
	return !host.IsLoopback() && host != s.Spec.Addr.Addr() && !s.Has(host)
}

func localForwardingOfRemoteServer(s subject) string {
	names := s.namesOf(func(srv HintServer) bool { return srv.Destination.Forward == ipvs.Local && s.isRemote(srv) })
	if names == "" {
		return ""
	}
	return fmt.Sprintf(`forward = "local" delivers the clients of %s to the director itself, and this machine does not have that address; use "nat", "dr" or "tunnel" for a remote server`, names)
}

// linkLocalServer follows ip_vs_new_dest in net/netfilter/ipvs/ip_vs_ctl.c.
func linkLocalServer(s subject) string {
	names := s.namesOf(func(srv HintServer) bool {
		host := srv.Destination.Addr.Addr()
		return host.Is6() && host.IsLinkLocalUnicast()
	})
	if names == "" || s.Sysctls.Proxy {
		return ""
	}
	return fmt.Sprintf("the kernel rejects %s, because IPVS cannot forward to a link-local IPv6 address; use a global or unique local address", names)
}

func mixedFamiliesWithSync(s subject) string {
	if !s.Syncs || s.Sysctls.Proxy {
		return ""
	}
	names := s.namesOf(func(srv HintServer) bool { return ipvs.FamilyOf(srv.Destination.Addr.Addr()) != s.Spec.Family })
	if names == "" {
		return ""
	}
	return fmt.Sprintf("the kernel rejects either %s or the sync of vrrp, because it cannot synchronise a tunnel between IPv4 and IPv6; use servers of the VIP's family, or remove sync", names)
}
