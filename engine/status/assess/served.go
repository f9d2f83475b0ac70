package assess

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/rotation"
	"luavs/engine/status"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// Clients are served if a virtual server has healthy servers, most new clients reach those, and the network carries their
// packets. A missing link is a [Gap].

// A Link is one of the things that the clients of a virtual server need.
type Link int

const (
	// ServersLink is a rotation with a healthy server, and the quorum. Only its lack makes a director ineligible.
	ServersLink Link = iota + 1

	// WeightLink is that most new clients reach servers that have not failed. A forgotten closure also breaks it.
	WeightLink

	// NetworkLink is that a director holds the VIP, and that packets pass to the servers and back.
	NetworkLink
)

// A Gap is a missing link. The zero gap means that clients are served.
type Gap struct {
	Link Link

	// Condition is Bad if the gap is certain, and Warn if it is suspected.
	Condition Condition

	// Effect follows the name of the virtual server.
	Effect string

	// Outcome is empty if the gap is only suspected.
	Outcome Outcome
}

// An Outcome is what becomes of the clients of a virtual server. It follows "clients".
type Outcome string

const (
	AreAffected    Outcome = "are affected"
	AreRefused     Outcome = "are refused"
	GoToFailing    Outcome = "still go to the failing servers"
	GetSorryServer Outcome = "get the sorry server"
	GetSorryPage   Outcome = "get the sorry page"
)

const (
	overdueSummary  = "is still closed after an hour"
	sendsToFailed   = "sends clients to servers that are down"
	isOnSorryPage   = "is on its sorry page"
	rejectedByProxy = "cannot be set up in the proxy"
)

// gapOf answers whether the clients of a virtual server are served.
func (a *Service) gapOf(s *status.ServiceStatus) Gap {
	hasOwnClients := hasHadTimeToStart(s) && !s.Leaving && !s.Foreign && !s.Monitor
	if hasOwnClients && s.Closure != nil && s.Closure.Overdue {
		return Gap{WeightLink, Bad, overdueSummary, AreAffected}
	}
	isPlain := s.Outline != nil
	if hasOwnClients && s.Closure == nil && !s.Reopening && !isPlain {
		if isFailingOpen(s) && !a.hasHealthyMajority(s) {
			return Gap{WeightLink, Bad, failingOpenEffect(s), GoToFailing}
		}
		if effect, outcome := a.outage(s); effect != "" {
			return Gap{ServersLink, Bad, effect, outcome}
		}
		if failsHalfOfClients(s) {
			return Gap{WeightLink, Bad, sendsToFailed, GoToFailing}
		}
		if hasProxyOutage(s) {
			return Gap{WeightLink, Bad, "has clients that the proxy does not serve", AreAffected}
		}
	}
	switch {
	case s.VIPProblem == problem.NoMaster:
		return Gap{NetworkLink, Bad, "has no director that holds its VIP", AreAffected}
	case len(s.Findings) > 0:
		return Gap{NetworkLink, Bad, diagnosedSummary(s.Findings), AreAffected}
	case s.VIPProblem == problem.VIPUnconfirmed:
		return Gap{Link: NetworkLink, Condition: Warn, Effect: "may lack its VIP"}
	}
	return Gap{}
}

// hasHadTimeToStart reports whether a lack of servers is an outage, rather than the normal wait for the first results.
func hasHadTimeToStart(s *status.ServiceStatus) bool {
	isOverdue := s.View != nil && s.View.StartOverdue
	return s.Settled || isOverdue
}

func hasProxyOutage(s *status.ServiceStatus) bool { return s.Proxy != nil && s.Proxy.Outage != "" }

// failsHalfOfClients reports whether at least half of the new clients are sent to servers that fail them.
func failsHalfOfClients(s *status.ServiceStatus) bool {
	hasFailed := serversThatFailClients(s)
	switch traffic := trafficSplitOf(s, hasFailed); {
	case traffic.favoursFailed():
		return true
	case traffic.avoidsFailed():
		return false
	}
	return weightsFavourFailed(s, hasFailed)
}

// weightsFavourFailed predicts from the scheduler and the weights whether failed servers get half of the new clients.
func weightsFavourFailed(s *status.ServiceStatus, hasFailed map[string]bool) bool {
	failed, healthy := weightsOf(s, hasFailed)
	if prefersHeaviest(s.Scheduler) {
		return failed > healthy // Of equal servers, either may get all clients.
	}
	return failed >= healthy
}

// weightsOf returns the weights of the failed and of the other servers in rotation, as the scheduler sees them.
func weightsOf(s *status.ServiceStatus, hasFailed map[string]bool) (failed, healthy int) {
	for _, m := range s.Members {
		if hasFailed[m.Addr] {
			failed = addWeight(s.Scheduler, failed, m.Weight)
		} else {
			healthy = addWeight(s.Scheduler, healthy, m.Weight)
		}
	}
	return failed, healthy
}

// serversThatFailClients returns the addresses of the failed servers in rotation. It leaves out those whose clients the
// proxy sends to another server, unless there are so many that it can run out of attempts.
func serversThatFailClients(s *status.ServiceStatus) map[string]bool {
	failed, refusing := map[string]bool{}, map[string]bool{}
	servers := s.AllServers()
	for i := range servers {
		srv := &servers[i]
		if !srv.Failed || !srv.Serving || awaitsDecision(s, srv) {
			continue
		}
		if slices.ContainsFunc(srv.Checks, cannotConnect) {
			refusing[srv.Addr] = true
		} else {
			failed[srv.Addr] = true
		}
	}
	if !retriesRefusals(s) || len(refusing) >= proxy.MaxRefusals {
		maps.Copy(failed, refusing)
	}
	return failed
}

// addWeight returns the weight of a group of servers with one more, as a scheduler sees it.
func addWeight(scheduler string, group, weight int) int {
	switch {
	case prefersHeaviest(scheduler):
		return max(group, weight)
	case scheduler == "rr", scheduler == "lc", scheduler == "dh":
		return group + min(1, weight)
	}
	return group + weight
}

// prefersHeaviest reports whether a scheduler sends all clients to the server with the highest weight until that is
// full, which a dead one never is.
func prefersHeaviest(scheduler string) bool { return scheduler == "fo" || scheduler == "ovf" }

// retriesRefusals reports whether a client that a server refuses gets another one. The proxy does that for TCP, but it
// passes on a wrong response.
func retriesRefusals(s *status.ServiceStatus) bool { return s.ServedAt != "" && isTCP(s) }

func isTCP(s *status.ServiceStatus) bool {
	key, _ := ipvs.ParseServiceKey(s.Service)
	return key.Protocol == ipvs.TCP
}

func cannotConnect(c status.CheckStatus) bool {
	return c.Cause == string(check.Refused) || c.Cause == string(check.Unreachable)
}

// awaitsDecision reports whether the policy function has yet to see the state of a server. Every server that fails is in
// rotation for that moment.
func awaitsDecision(s *status.ServiceStatus, srv *status.ServerStatus) bool {
	addr, err := netip.ParseAddrPort(srv.Addr)
	return err == nil && s.View != nil && s.View.Assess(addr).Undecided
}

// outage says how a virtual server lacks servers, or "", and what its clients get.
func (a *Service) outage(s *status.ServiceStatus) (effect string, _ Outcome) {
	serving, guests := 0, 0
	hasFormerServers, hasPage, servesPage := false, false, false
	for _, m := range s.Members {
		serving += min(1, m.Weight)
		if IsFormerServer(s, m) {
			hasFormerServers = true
		} else if m.Guest {
			guests += min(1, m.Weight)
		}
		if m.SorryPage {
			hasPage, servesPage = true, m.Weight > 0
		}
	}
	removedWorks := slices.ContainsFunc(s.Removed, IsKnownToServe)
	removedFails := slices.ContainsFunc(s.Removed, func(srv status.ServerStatus) bool { return srv.Failed })
	pool := rotation.Pool{
		IsRejected: isRefusedByKernel(s), IsEmpty: serving == 0, HasOnlyGuests: serving == guests,
		SomeUp: a.Up > 0, SomeOut: len(a.Troubles) > 0 || removedFails, HasStandIn: len(s.AwaitingReplacement) > 0 || removedWorks,
		LacksQuorum: s.Quorum == model.QuorumLost,
	}
	switch pool.Shortage() {
	case rotation.RejectedByKernel:
		if s.Proxy != nil {
			return rejectedByProxy, AreAffected
		}
		return "was rejected by the kernel", AreAffected
	case rotation.NoServer:
		return "has no server in rotation", AreAffected
	case rotation.OnlySorryServer:
		if hasPage {
			return isOnSorryPage, GetSorryPage
		}
		return "is on its sorry server", GetSorryServer
	case rotation.NoQuorum:
		return "has too few servers up", AreAffected
	case rotation.NoneUp:
		if hasFormerServers {
			return "has no server that is known to be up", AreAffected
		}
		return sendsToFailed, GoToFailing
	}
	// Other guests may be what the policy intends, but the page is an error even while the policy reports a quorum.
	if servesPage && pool.HasOnlyGuests {
		return isOnSorryPage, GetSorryPage
	}
	return "", ""
}

// IsKnownToServe reports whether a server gets clients, and its checks say that it works.
func IsKnownToServe(srv status.ServerStatus) bool {
	return srv.Serving && IsUp(&srv) && !srv.Unchecked
}

// IsFormerServer reports whether a member is a removed server that still serves, until its replacement is up or
// max_change lets it go.
func IsFormerServer(s *status.ServiceStatus, m status.MemberStatus) bool {
	if !m.Guest {
		return false
	}
	return slices.Contains(s.AwaitingReplacement, m.Addr) || slices.Contains(s.Postponed, m.Addr)
}

// isRefusedByKernel reports whether the kernel lacks what a virtual server needs to serve any client.
func isRefusedByKernel(s *status.ServiceStatus) bool {
	return s.View != nil && s.View.Rejected != nil && rotation.RefusesClients(s.View.Rejected, s.View.Members)
}

// diagnosedSummary is the summary of a virtual server with such problems.
func diagnosedSummary(problems []status.FindingName) string {
	var names []string
	for _, name := range problems {
		names = append(names, string(name))
	}
	return "does not serve all clients: " + history.List(names, len(names))
}

// enoughConnections is how many connections in a row do not miss half of the servers by chance.
const enoughConnections = 10

// fewestFailures is how many connections must go to failed servers before their share means anything.
const fewestFailures = 5

// A trafficSplit says where the recent new connections of a virtual server have gone.
type trafficSplit struct {
	toFailed, toOthers float64

	// expectedShare is the part of the connections that the weights give to failed servers.
	expectedShare float64

	// mayHideClients is true if failed servers can have clients that these counts do not show.
	mayHideClients bool
}

func trafficSplitOf(s *status.ServiceStatus, hasFailed map[string]bool) trafficSplit {
	if len(hasFailed) == 0 {
		return trafficSplit{}
	}
	failed, healthy := weightsOf(s, hasFailed)
	split := trafficSplit{
		expectedShare:  float64(failed) / float64(max(1, failed+healthy)),
		mayHideClients: !isTCP(s), // The kernel does not count UDP flows as active.
	}
	for _, m := range s.Members {
		if hasFailed[m.Addr] {
			split.toFailed += float64(m.RecentConnections)
			split.mayHideClients = split.mayHideClients || m.Active > 0
		}
	}
	split.toOthers = max(0, float64(s.RecentConnections)-split.toFailed)
	return split
}

// favoursFailed reports whether failed servers got more than half, and more than their weights and chance explain.
func (t trafficSplit) favoursFailed() bool {
	if t.toFailed <= t.toOthers || t.toFailed < fewestFailures {
		return false
	}
	expected := t.expectedShare * (t.toFailed + t.toOthers)
	standardDeviation := math.Sqrt(expected * (1 - t.expectedShare))
	return t.toFailed > expected+2*standardDeviation
}

// avoidsFailed reports whether there is traffic, and failed servers have none of it. A small share is not enough,
// because clients that wait for a silent server make far fewer connections than those that are served.
func (t trafficSplit) avoidsFailed() bool {
	return t.toFailed == 0 && t.toOthers >= enoughConnections && !t.mayHideClients
}

func (t trafficSplit) String() string {
	return fmt.Sprintf("failed servers get %.0f%% of the new connections", 100*t.toFailed/(t.toFailed+t.toOthers))
}

// FailsOpen is part of the effect of a virtual server that fails open. Tests of policies match these words.
const FailsOpen = "is failing open"

// maxLeadingCause limits the cause in a headline, in bytes. The evidence has all of it.
const maxLeadingCause = 80

func isFailingOpen(s *status.ServiceStatus) bool { return s.FailingOpen && !isRefusedByKernel(s) }

// hasHealthyMajority reports whether healthy servers have the quorum and most of the clients. A few busy servers that
// stay in rotation with them are no outage.
func (a *Service) hasHealthyMajority(s *status.ServiceStatus) bool {
	outage, _ := a.outage(s)
	return slices.ContainsFunc(s.Servers, IsKnownToServe) && outage == "" && !failsHalfOfClients(s)
}

// failingOpenEffect begins with what is wrong with the servers, because that is what the operator has to repair.
func failingOpenEffect(s *status.ServiceStatus) string {
	down := 0
	downFor := map[string]int{}
	for i := range s.Servers {
		if srv := &s.Servers[i]; IsDown(s, srv) {
			down++
			downFor[reasonOfState(srv)]++
		}
	}
	reason := commonestReasonInRotation(s)
	if reason == "" {
		return FailsOpen
	}
	cause := textfmt.Printable(reason, maxLeadingCause)
	if downFor[reason] < down {
		cause += fmt.Sprintf(", on %d of them", downFor[reason])
	}
	return fmt.Sprintf("has %s down: %s; LuaVS %s", partOfServers(down, len(s.Servers)), cause, FailsOpen)
}

// commonestReasonInRotation returns why most of the failed servers that get clients are down, or "" if there are none.
// The servers that stay out may have failed long ago, so their reasons do not explain the present incident.
func commonestReasonInRotation(s *status.ServiceStatus) (commonest string) {
	counts := map[string]int{}
	for i := range s.Servers {
		srv := &s.Servers[i]
		if !srv.Serving || !IsDown(s, srv) {
			continue
		}
		reason := reasonOfState(srv)
		counts[reason]++
		if counts[reason] > counts[commonest] {
			commonest = reason
		}
	}
	return commonest
}

func partOfServers(part, all int) string {
	if part == all && all > 1 {
		return "all " + textfmt.Count(all, "server")
	}
	return fmt.Sprintf("%d of %s", part, textfmt.Count(all, "server"))
}
