package summary

import (
	"net/netip"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/ipvs/proxy"
)

func TestAreClientsServed(t *testing.T) {
	type edit func(*status.Status)
	scheduled := func(scheduler string, weights ...int) edit {
		return func(s *status.Status) {
			service := &s.Policies[0].Services[0]
			service.Scheduler = scheduler
			for i, weight := range weights {
				service.Members[i].Weight = weight
			}
		}
	}
	counted := func(active uint32, connections ...uint64) edit {
		return func(s *status.Status) {
			service := &s.Policies[0].Services[0]
			for i, n := range connections {
				service.Members[i].RecentConnections, service.Members[i].Active = n, active
				service.RecentConnections += n
			}
		}
	}
	proxied := func(protocol string, cause check.Cause) edit {
		return func(s *status.Status) {
			service := &s.Policies[0].Services[0]
			service.Service, service.ServedAt = protocol+" 10.0.0.1:80", "127.0.0.1:80"
			for i, srv := range service.Servers {
				if srv.Failed {
					service.Servers[i].Checks = []status.CheckStatus{{Cause: string(cause)}}
				}
			}
		}
	}
	reported := func(r proxy.Report) edit {
		return func(s *status.Status) { s.Policies[0].Services[0].Proxy = &r }
	}
	droppedWhileDown := func(other edit) edit {
		return func(s *status.Status) {
			other(s)
			service := &s.Policies[0].Services[0]
			service.Postponed, service.PostponedFailed = []string{"0"}, []string{"0"}
			refused := []status.CheckStatus{{Cause: string(check.Refused)}}
			service.Removed = []status.ServerStatus{{Addr: "0", Serving: true, Failed: true, Checks: refused}}
		}
	}
	noMaster := func(address string, vip vrrp.Status, cluster *cluster.Status) edit {
		vip.Name, vip.ID, vip.State, vip.NoMaster = "web", 1, vrrp.Backup, true
		vip.Addresses = []vrrp.Address{{Prefix: netip.MustParsePrefix(address)}}
		return func(s *status.Status) { s.VIPs, s.Share = []vrrp.Status{vip}, cluster }
	}
	const ownVIP = "10.0.0.1/32"
	other := netip.MustParseAddr("10.0.0.3")
	barred := vrrp.Status{Heard: []netip.Addr{other}}
	survivor := vrrp.Status{Missing: []netip.Addr{other}}
	silent := func(cluster *cluster.Status) edit {
		return noMaster(ownVIP, vrrp.Status{Missing: []netip.Addr{other}, SilentMaster: other}, cluster)
	}
	peerAt := func(address string, state cluster.PeerState) *cluster.Status {
		return &cluster.Status{Peers: []cluster.Peer{{Address: netip.MustParseAddrPort(address), State: state}}}
	}
	const affected, vacant = problem.ServiceAffected, problem.NoMaster
	finding := func(severity status.Severity, isSuspected bool) edit {
		return func(s *status.Status) {
			s.Findings = []status.Finding{{Name: "vip-missing", Severity: severity, Suspected: isSuspected, Services: []string{"a"}}}
		}
	}
	for _, c := range []struct {
		name, servers string
		edit          edit
		row, director assess.Condition
		critical      problem.Name
		isUnfit       bool
	}{
		{name: "most have failed, and left", servers: ".xxx", row: assess.Warn, director: assess.Warn},
		{name: "a minority stays", servers: "..X", row: assess.Warn, director: assess.Warn},
		{name: "most stay, with little weight", servers: ".XX", edit: scheduled("wrr", 3), row: assess.Warn, director: assess.Warn},
		{name: "half stay", servers: ".X", row: assess.Bad, director: assess.Bad, critical: problem.ServiceAffected},
		{name: "a heavy one stays", servers: "X..", edit: scheduled("wrr", 2), row: assess.Bad, director: assess.Bad, critical: problem.ServiceAffected},
		{name: "a removed one stays", servers: "S.x", edit: droppedWhileDown(scheduled("wrr")), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "all stay", servers: "XX", row: assess.Bad, director: assess.Bad, critical: problem.ServiceAffected, isUnfit: true},

		{name: "a dead one draws the clients", servers: "X..", edit: counted(0, 96, 2, 2), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "all of a few", servers: "X..", edit: counted(0, 5, 0, 0), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "most of a few, by chance", servers: "X..", edit: counted(0, 4, 1, 1), row: assess.Warn, director: assess.Warn},
		{name: "a frozen one draws just over half", servers: "X..", edit: counted(3, 12, 4, 4), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "more than its share, but under half", servers: "X..", edit: counted(3, 450, 275, 275), row: assess.Warn, director: assess.Warn},
		{name: "the only two clients", servers: "X......", edit: counted(0, 2), row: assess.Warn, director: assess.Warn},
		{name: "it gets its share", servers: "X..", edit: counted(0, 30, 30, 30), row: assess.Warn, director: assess.Warn},
		{name: "all clients stick to a healthy one", servers: ".XX", edit: counted(0, 50, 0, 0), row: assess.Warn, director: assess.Warn},
		{name: "too few to tell", servers: ".XX", edit: counted(0, 9, 0, 0), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "the others hang", servers: ".XX", edit: counted(7, 50, 0, 0), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "or retry slowly", servers: ".XX", edit: counted(0, 50, 2, 2), row: assess.Bad, director: assess.Bad, critical: affected},

		{name: "fo with dead spares", servers: ".XX", edit: scheduled("fo", 10, 9, 8), row: assess.Warn, director: assess.Warn},
		{name: "fo with a dead favourite", servers: "X..", edit: scheduled("fo", 10, 9, 8), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "fo with a tie", servers: ".X", edit: scheduled("fo"), row: assess.Warn, director: assess.Warn},
		{name: "ovf with dead spares", servers: ".XX", edit: scheduled("ovf", 10, 9, 8), row: assess.Warn, director: assess.Warn},
		{name: "ovf with a dead favourite", servers: "X..", edit: scheduled("ovf", 10, 9, 8), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "rr with a heavy minority", servers: "X..", edit: scheduled("rr", 9), row: assess.Warn, director: assess.Warn},
		{name: "rr with a light majority", servers: ".XX", edit: scheduled("rr", 9), row: assess.Bad, director: assess.Bad, critical: affected},

		{name: "the proxy retries", servers: "X.", edit: proxied("tcp", check.Refused), row: assess.Warn, director: assess.Warn},
		{name: "it retries twice", servers: "XX.", edit: proxied("tcp", check.Refused), row: assess.Warn, director: assess.Warn},
		{name: "it runs out of attempts", servers: "XXX.", edit: proxied("tcp", check.Refused), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "it retries for a removed server", servers: "S.x", edit: droppedWhileDown(proxied("tcp", check.Refused)), row: assess.Warn, director: assess.Warn},
		{name: "it passes on an error page", servers: "X.", edit: proxied("tcp", check.Status), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "it loses datagrams", servers: "X.", edit: proxied("udp", check.Refused), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "it has failed some clients", servers: ".", edit: reported(proxy.Report{Failed: 9}), row: assess.Well, director: assess.Well},
		{name: "it fails most", servers: ".", edit: reported(proxy.Report{Outage: "fails"}), row: assess.Bad, director: assess.Bad, critical: affected},
		{name: "it has no other server", servers: "X", edit: proxied("tcp", check.Refused), row: assess.Bad, director: assess.Bad, critical: affected, isUnfit: true},

		{name: "both directors are barred", servers: ".", edit: noMaster(ownVIP, barred, nil), row: assess.Bad, director: assess.Bad, critical: vacant},
		{name: "from another VIP", servers: ".", edit: noMaster("10.0.0.9/32", barred, nil), row: assess.Well, director: assess.Bad, critical: vacant},
		{name: "the last survivor is barred", servers: ".", edit: noMaster(ownVIP, survivor, nil), row: assess.Bad, director: assess.Bad, critical: vacant},
		{name: "the master has resigned", servers: ".", edit: noMaster(ownVIP, vrrp.Status{}, nil), row: assess.Bad, director: assess.Bad, critical: vacant},
		{name: "it is dead or cut off", servers: ".", edit: silent(nil), row: assess.Warn, director: assess.Warn},
		{name: "so is keepalived", servers: ".", edit: noMaster(ownVIP, vrrp.Status{SilentMaster: other}, nil), row: assess.Warn, director: assess.Warn},
		{name: "share reaches it", servers: ".", edit: silent(peerAt("10.0.1.3:1", cluster.PeerAgrees)), row: assess.Warn, director: assess.Warn},
		{name: "share uses the same cable", servers: ".", edit: silent(peerAt("10.0.0.3:1", cluster.PeerUnreachable)), row: assess.Warn, director: assess.Warn},
		{name: "it is gone from two networks", servers: ".", edit: silent(peerAt("10.0.1.3:1", cluster.PeerUnreachable)), row: assess.Bad, director: assess.Bad, critical: vacant},
		{name: "it has left etcd", servers: ".", edit: silent(&cluster.Status{Missing: []string{"lb2"}}), row: assess.Bad, director: assess.Bad, critical: vacant},

		{name: "a hint", servers: ".", edit: finding(status.SeverityHint, false), row: assess.Well, director: assess.Well},
		{name: "a suspicion", servers: ".", edit: finding(status.SeverityHint, true), row: assess.Warn, director: assess.Warn},
		{name: "a loss", servers: ".", edit: finding(status.SeverityProblem, false), row: assess.Bad, director: assess.Bad, critical: "vip-missing"},
	} {
		s := site(c.servers)
		service := &s.Policies[0].Services[0]
		service.Service = "tcp 10.0.0.1:80"
		if c.edit != nil {
			c.edit(&s)
		}
		service.ShowVIP(status.ServiceVIPsOf(s.VIPs, assess.DirectorProblems(s)))
		service.Findings = status.Diagnosis{Findings: s.Findings}.ProblemsOf(service.Name, service.Service)

		v, err := Look(status.StreamOf(s), nil, Query{Limit: 1})

		if err != nil || v.Rows[0].Condition != c.row || v.Summary.Condition != c.director {
			t.Errorf("%s: the row is %s, and the director %s: %v, %v", c.name, v.Rows[0].Condition, v.Summary.Condition, v.Summary, err)
		}
		if c.critical != "" && v.Summary.Open[0].Name != c.critical {
			t.Errorf("%s: the worst problem is %s, want %s", c.name, v.Summary.Open[0].Name, c.critical)
		}
		why, _ := v.WhyUnfit("a")
		if (why != "") != c.isUnfit {
			t.Errorf("%s: luavs fit says %q", c.name, why)
		}
	}
}

func TestAnOutageInTheProxyIsShownWithItsCauseAndCure(t *testing.T) {
	s := &site("..x").Policies[0].Services[0]
	s.Proxy = &proxy.Report{Outage: "the cause", Advice: "The cure."}
	row := OfService("p.lua", s)
	s.Open = row.Open
	outage, _ := assess.FirstNamed(row.Open, problem.ServiceAffected)

	alert := Opening(outage, assess.Brief(s), nil)

	if !strings.Contains(alert.String(), "the cause") || !strings.Contains(strings.Join(alert.Advice, " "), "The cure.") {
		t.Errorf("the alert is %q, with the advice %q", alert, alert.Advice)
	}
	if !strings.HasPrefix(row.Problem, "the cause") {
		t.Errorf("the row has the problem %q", row.Problem)
	}
}

func TestARejectionByTheProxyDoesNotBlameTheKernel(t *testing.T) {
	s := &site(".").Policies[0].Services[0]
	s.Proxy = &proxy.Report{}
	s.Reported = problem.If(problem.KernelRejected, "address already in use")

	p := OfService("p.lua", s).Open[0]

	if strings.Contains(p.Effect+p.Advice, "kernel") {
		t.Errorf("got %q and %q", p.Effect, p.Advice)
	}
}
