package doctor

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor/packet"
	"luavs/ipvs"
)

// An alarm is the worst that some findings say.
type alarm string

const (
	quiet    alarm = "quiet" // There are hints at most.
	warning  alarm = "warning"
	critical alarm = "critical"
)

func alarmOf(findings []Finding) alarm {
	switch {
	case slices.ContainsFunc(findings, Finding.IsProblem):
		return critical
	case slices.ContainsFunc(findings, func(f Finding) bool { return f.Suspected }):
		return warning
	}
	return quiet
}

// TestHealthyAndBrokenNetworks has both sides of the rules, so that a cure for missed outages causes no false pages, and
// the reverse. The doctor is run with and without --client, and its columns have the first problem.
func TestHealthyAndBrokenNetworks(t *testing.T) {
	nobodyAnswers, otherAnswers := answerForVIP(), answerForVIP(otherMAC)
	noSubnet := func(s *scene) { s.subnets = nil }
	ruleByInterface := func(s *scene) { s.routes[s.arrivalAt(*s.service, s.vip)] = route{kind: local} }
	otherSubnet := func(s *scene) {
		s.subnets = nil
		s.assign(address{Prefix: netip.MustParsePrefix("10.9.0.2/24"), link: s.front})
	}
	movedWithRoute := func(s *scene) {
		s.routes[lookup{to: s.vip}] = route{kind: noRoute}
		s.assign(address{Prefix: netip.MustParsePrefix("192.168.0.254/24"), link: s.back})
		s.owners[neighbour{s.back.index, s.vip}] = []packet.MAC{otherMAC}
	}
	localRoute := func(to string) change {
		return func(s *scene) { s.localRoutes = []tableRoute{{local, netip.MustParsePrefix(to), 100}} }
	}
	aMinuteLater := func(s *scene) { s.connections.readAt = time.Unix(60, 0) }
	hadClients := func(s *scene) { s.site.Past = Past{needOfVIP(s.vip): {Needless: true}} }
	noMaster := func(s *scene) { s.site.Vacant = map[netip.Addr]bool{s.vip: true} }
	wildcard := func(s *scene) {
		s.service.ServiceKey, s.table = ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("0.0.0.0:80")), nil
	}
	unrouted := toServer(func(r *route) { *r = route{kind: noRoute} })
	ignoresProbes := func(s *scene) {
		s.replies = map[packet.SYN]packet.Reply{s.trialOf(s.pathsOf(*s.service)[0]).forwarded: {}}
	}
	oneSubnet := func(s *scene) { s.connections.own = []netip.Prefix{netip.PrefixFrom(s.server.Next(), 1)} }
	hidesVIP := set4("eth0", "arp_ignore", 1)
	notInstalled := func(s *scene) { clear(s.table) }

	for _, n := range []struct {
		about              string
		changes            changes
		daemon             alarm
		doctor, withClient Name
	}{
		// These serve their clients.
		{"a plain director", nil, quiet, "", ""},
		{"the VIP on lo", changes{parked}, quiet, "", ""},
		{"a hidden VIP with a route to it", changes{parked, hidesVIP, clientServed}, quiet, "", ""},
		{"a backup of keepalived, or behind proxy ARP", changes{noVIP, otherAnswers}, quiet, "", ""},
		{"a former master of keepalived", changes{worked, noVIP, otherAnswers}, quiet, "", ""},
		{"the same, with a VIP outside the subnet", changes{worked, noVIP, otherSubnet, otherAnswers}, quiet, "", ""},
		{"the same, if the default route moves too", changes{worked, noVIP, noSubnet, movedWithRoute}, quiet, "", ""},
		{"a VRRP backup", changes{worked, noVIP, vrrpBackup, otherAnswers}, quiet, "", ""},
		{"a VRRP backup with a routed VIP", changes{worked, noVIP, noSubnet, vrrpBackup}, quiet, "", ""},
		{"a routing rule by interface", changes{noVIP, nobodyAnswers, ruleByInterface}, quiet, "", ""},
		{"a routing rule by mark", changes{noVIP, nobodyAnswers, hasClients}, quiet, "", ""},
		{"one that replaces a routed VIP", changes{worked, noVIP, noSubnet, hasClients}, quiet, "", ""},
		{"a mark by tc", changes{marked, hasClients}, quiet, "", ""},
		{"a backup without the rule for its mark", changes{marked, worked, vrrpBackup}, quiet, "", ""},
		{"a server that blocks the director", changes{ignoresProbes, clientServed}, quiet, "", ""},
		{"a spare server without a route", changes{spare, unrouted}, quiet, "", ""},
		{"a client beside NAT servers that route it back", changes{oneSubnet, clientServed}, quiet, "", ""},

		// These look the same whether they do or not.
		{"a routed VIP that was never here", changes{noVIP, noSubnet}, quiet, "", VIPMissing},
		{"a VIP for which nobody was asked", changes{worked, noVIP}, quiet, "", VIPMissing},
		{"a VIP that has gone with its subnet, or moved", changes{worked, noVIP, noSubnet}, warning, "", VIPMissing},
		{"a routed VIP that no neighbour has taken", changes{worked, noVIP, otherSubnet, nobodyAnswers}, warning, "", VIPMissing},
		{"an idle routing rule by mark", changes{noVIP, nobodyAnswers, localRoute("0.0.0.0/0")}, quiet, "", VIPMissing},
		{"one that has had clients", changes{noVIP, nobodyAnswers, hadClients}, quiet, "", VIPMissing},
		{"a VIP that was hidden after a success", changes{clientServed, parked, hidesVIP, aMinuteLater}, quiet, "", VIPUnanswered},
		{"a vrrp that has yet to elect", changes{noVIP, nobodyAnswers, vrrpBackup}, quiet, "", VIPMissing},
		{"a hidden VIP", changes{parked, hidesVIP}, quiet, "", VIPUnanswered},
		{"an idle mark without a rule", changes{marked}, quiet, "", MarkNotSet},
		{"a route that was never seen", changes{unrouted}, quiet, "", NoRouteToServer},
		{"a server that ignores probes", changes{ignoresProbes}, quiet, "", ServerSilent},
		{"a policy that is not applied", changes{notInstalled}, quiet, "", ServiceMissing},

		// These fail them.
		{"a forgotten VIP, or a diskless boot without it", changes{noVIP, nobodyAnswers}, warning, VIPMissing, VIPMissing},
		{"the same, before the first start", changes{noVIP, nobodyAnswers, notInstalled}, warning, VIPMissing, VIPMissing},
		{"the same, with a local route for others", changes{noVIP, nobodyAnswers, localRoute("10.8.0.0/24")}, warning, VIPMissing, VIPMissing},
		{"a lost VIP beside a transparent proxy", changes{worked, noVIP, nobodyAnswers, localRoute("0.0.0.0/0")}, critical, VIPMissing, VIPMissing},
		{"a lost VIP", changes{worked, noVIP, nobodyAnswers}, critical, VIPMissing, VIPMissing},
		{"a wildcard", changes{wildcard}, warning, VIPMissing, VIPMissing},
		{"no master, which VRRP itself reports", changes{noVIP, nobodyAnswers, vrrpBackup, noMaster}, quiet, VIPMissing, VIPMissing},
		{"the same, with a routed VIP", changes{noVIP, noSubnet, vrrpBackup, noMaster}, quiet, VIPMissing, VIPMissing},
		{"a lost rule for a mark", changes{marked, worked}, critical, MarkNotSet, MarkNotSet},
		{"a lost route", changes{worked, unrouted}, critical, NoRouteToServer, NoRouteToServer},
		{"one client beside NAT servers", changes{oneSubnet, clientWaits}, quiet, "", ClientInServerSubnet},
		{"one client without NAT responses", changes{clientWaits}, quiet, "", NATReturnPath},
		{"one client that waits under direct routing", changes{dr, clientWaits}, quiet, "", HandshakesIncomplete},
	} {
		s := newScene()
		s.links = s.cheapFacts().links
		for _, change := range n.changes {
			change(s)
		}
		daemon, doctor := alarmOf(s.examineAsDaemon()), s.firstProblem()
		named(s)
		withClient := s.firstProblem()
		if daemon != n.daemon || doctor != n.doctor || withClient != n.withClient {
			t.Errorf("%s: got %s, %q, %q; want %s, %q, %q", n.about, daemon, doctor, withClient, n.daemon, n.doctor, n.withClient)
		}
	}
}

// firstProblem returns the problem that the doctor prints first, or "".
func (s *scene) firstProblem() Name {
	findings := WithoutGuesses(Examine(s.site, s.Facts))
	SortByLikelihood(findings)
	if alarmOf(findings) != critical {
		return ""
	}
	return findings[0].Name
}
