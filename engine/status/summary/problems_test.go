package summary

import (
	"net/netip"
	"slices"
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/ipvs"
)

func TestAPeerThatRunsWithoutShareIsAProblem(t *testing.T) {
	peer := netip.MustParseAddrPort("10.0.0.3:8849")
	for name, c := range map[string]struct {
		state     cluster.PeerState
		vip       vrrp.Status
		isProblem bool
	}{
		"stopped":                  {cluster.PeerStopped, vrrp.Status{Peer: peer.Addr()}, false},
		"stopped, but a backup":    {cluster.PeerStopped, vrrp.Status{Heard: []netip.Addr{peer.Addr()}}, true},
		"stopped, but the master":  {cluster.PeerStopped, vrrp.Status{Master: peer.Addr()}, true},
		"stopped, beside a third":  {cluster.PeerStopped, vrrp.Status{Master: peer.Addr().Next()}, false},
		"sharing, and also master": {cluster.PeerAgrees, vrrp.Status{Master: peer.Addr()}, false},
	} {
		got := assess.DirectorProblems(status.Status{
			Policies: []status.PolicyStatus{{}}, VIPs: []vrrp.Status{c.vip},
			Share: &cluster.Status{Peers: []cluster.Peer{{Address: peer, State: c.state}}},
		})
		isReported := len(got) == 1 && got[0].Name == problem.PeerUnreachable
		if isReported != c.isProblem {
			t.Errorf("%s: the problems are %+v", name, got)
		}
	}
}

func TestAStandbyThatTheKernelFailsToRemoveIsNotDown(t *testing.T) {
	d := ipvs.Destination{Addr: netip.MustParseAddrPort("192.168.0.1:5432"), Weight: 1}
	key := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:5432"))
	for name, c := range map[string]struct {
		why      model.DownReason
		standbys []netip.AddrPort
		members  []ipvs.Destination
		want     bool
	}{
		"a replica":                       {why: model.OtherRole},
		"a replica that the policy names": {why: model.CheckFailed, standbys: []netip.AddrPort{d.Addr}},
		"a replica that the policy keeps": {why: model.OtherRole, members: []ipvs.Destination{d}, want: true},
		"a failed server":                 {why: model.CheckFailed, want: true},
	} {
		srv := &model.ServerView{State: model.StateDown, Health: model.StateDown, WhyDown: c.why}
		srv.Destination = d
		s := status.OfService(&model.ServiceView{
			Spec: ipvs.Service{ServiceKey: key}, Settled: true,
			Servers: []*model.ServerView{srv}, Standby: c.standbys, Members: c.members,
			Rejected: &ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: d}}},
		})

		_, got := assess.FirstNamed(OfService("db.lua", &s).Open, problem.ServerDown)

		if got != c.want {
			t.Errorf("%s: server-down is open: %v, want %v", name, got, c.want)
		}
	}
}

func TestALostQuorumSaysWhetherClientsAreServed(t *testing.T) {
	for servers, want := range map[string]bool{
		"x.Q": true, "X..Q": true,
		"xxQ": false, "X.Q": false, "XXQ": false, "xSQ": false, "wSQ": false, "xx": false,
	} {
		s := service("a", servers)

		got, isAffected := assess.FirstNamed(OfService("p.lua", &s).Open, problem.ServiceAffected)

		if !isAffected || got.BelowQuorum != want {
			t.Errorf("%s: got %+v, want BelowQuorum = %v", servers, got, want)
		}
	}
}

func TestALastingSuspicionSaysThatTheServerIsNotDown(t *testing.T) {
	s := &status.ServiceStatus{Servers: []status.ServerStatus{
		{Name: "web1", Addr: "192.168.0.1:80", Suspect: &status.SuspectStatus{Reason: "refused"}},
		{Name: "web2", Addr: "192.168.0.2:80", Suspect: &status.SuspectStatus{Reason: "refused", Lasting: true}},
	}}

	var lasting []string
	for _, p := range OfService("", s).Problems {
		if p.Effect == "suspect for over a minute, but not down" {
			lasting = append(lasting, p.Server)
		}
	}

	if !slices.Equal(lasting, []string{"web2"}) {
		t.Errorf("got %q, want only web2", lasting)
	}
}
