package cli

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// smallPair returns the status of the master of a pair with two machines on two ports, after a change to each port.
func smallPair(change func(*status.ServiceStatus)) status.Status {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	since := now.Add(-time.Minute)
	policy := status.PolicyStatus{Name: "site.lua", Since: since, Usage: &model.Usage{}}
	for i, name := range []string{"http", "https"} {
		port := []int{80, 443}[i]
		s := status.ServiceStatus{Name: name, Service: fmt.Sprint("tcp 10.0.0.1:", port), Settled: true}
		for n := range 2 {
			s.Servers = append(s.Servers, status.ServerStatus{
				Name: fmt.Sprint("web", n+1), Addr: fmt.Sprintf("10.0.0.1%d:%d", n+1, port),
				State: model.StateUp, Since: since, Serving: true, Weight: 1, Serves: 1, Reason: "status 200",
			})
			s.Members = append(s.Members, status.MemberStatus{Addr: s.Servers[n].Addr, Weight: 1})
		}
		change(&s)
		policy.Services = append(policy.Services, s)
	}
	peer := netip.MustParseAddrPort("10.0.0.3:8849")
	return status.Status{
		Now: now, Policies: []status.PolicyStatus{policy},
		VIPs: []vrrp.Status{{
			Name: "site", ID: 1, State: vrrp.Master, Since: since, Fit: true, Peer: peer.Addr(),
			Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32")}},
		}},
		Share: &cluster.Status{Name: "lb1", Peers: []cluster.Peer{
			{Name: "lb2", Address: peer, State: cluster.PeerAgrees, Takeover: cluster.Takeover{Readiness: cluster.ReadinessReady}},
		}},
	}
}

func failSecond(reason string) func(*status.ServiceStatus) {
	return func(s *status.ServiceStatus) {
		srv := &s.Servers[1]
		srv.State, srv.Serving, srv.Failed, srv.Reason = model.StateDown, false, true, reason
		s.Members = s.Members[:1]
	}
}

// statusOn returns what a page gets for a status.
func statusOn(w *page, s status.Status) string {
	var out strings.Builder
	w.out = terminal.Writer{Writer: &out}
	v := viewOf(s)
	w.glance = glanceAt(w, v, s.AllServices())
	printVerdict(w, v.Summary)
	printStatus(w, s, s.Now, countManyMembers)
	return out.String()
}

func TestATerminalGetsALineForEachDirectorOfAFloatingIP(t *testing.T) {
	want := `All is well. lb1 holds 10.0.0.1

lb1 (here)     MASTER    60s  holds 10.0.0.1; nginx up
lb2            backup         ready to take over, in sync
the-third-one  backup         ready to take over, in sync; nginx up
`
	s := smallPair(func(*status.ServiceStatus) {})
	s.OnlyVIPs, s.Policies[0].Services = true, nil
	s.VIPs[0].Tracked = []vrrp.Tracked{{Name: "nginx", State: model.StateUp}}
	third := s.Share.Peers[0]
	third.Name, third.Address, third.Takeover.Tracked = "the-third-one", netip.MustParseAddrPort("10.0.0.4:8849"), "nginx up"
	s.Share.Peers = append(s.Share.Peers, third)

	if got := statusOn(&page{columns: 100}, s); strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestATerminalGetsOneTable(t *testing.T) {
	want := `web2 is down. Clients are served; 2 of 4 servers up

lb1 (here)  MASTER    60s  holds 10.0.0.1
lb2         backup         ready to take over, in sync

SERVER              STATE     FOR  CLIENTS  ACTIVE
http 10.0.0.1:80    1/2 up                       0
  web1 10.0.0.11    up        60s  yes           0
  web2 10.0.0.12    down      60s  no            0  status 503, want 200-299, and
                                                      more to say
https 10.0.0.1:443  1/2 up                       0
  web1 10.0.0.11    up        60s  yes           0
  web2 10.0.0.12    down      60s  no            0  status 503, want 200-299, and
                                                      more to say
`
	got := statusOn(&page{columns: 81}, smallPair(failSecond("status 503, want 200-299, and more to say")))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("status (-want +got):\n%s", diff)
	}
}

func TestTheTableFitsEveryWidth(t *testing.T) {
	s := smallPair(failSecond(strings.Repeat("a long reason ", 9)))
	s.Policies[0].Services[0].Servers[0].Name = "東京のウェブサーバーその一"
	for columns := 46; columns <= 200; columns++ {
		got := statusOn(&page{columns: columns}, s)
		for line := range strings.Lines(got) {
			if terminal.Width(strings.TrimSuffix(line, "\n")) > columns {
				t.Fatalf("%d columns are too few for\n%s", columns, got)
			}
		}
		if strings.Count(got, "STATE") != 1 || strings.Count(got, "reason") != 2*9 {
			t.Fatalf("in %d columns:\n%s", columns, got)
		}
	}
}

func TestATerminalGetsEachFactOnce(t *testing.T) {
	lost := smallPair(func(*status.ServiceStatus) {})
	lost.VIPs[0].Peer, lost.VIPs[0].LostPeer = netip.Addr{}, lost.VIPs[0].Peer
	lost.Share.Peers[0].State, lost.Share.Peers[0].Problem = cluster.PeerUnreachable, "lb2 cannot be reached"
	rejected := smallPair(func(*status.ServiceStatus) {})
	rejected.SetOpen([]problem.Problem{problem.New(problem.PolicyRejected, "site.lua:3: oops").About("site.lua")})
	hinted := smallPair(func(*status.ServiceStatus) {})
	hinted.Policies[0].Usage.MemoryHint = "nearly full"

	for _, c := range []struct {
		status       status.Status
		once, hidden string
	}{
		{lost, "lost contact", "PROBLEM"},
		{rejected, "oops", "Lua:"},
		{hinted, "policy site.lua, active for 1m0s\n  HINT nearly full", "in rotation"},
	} {
		got := statusOn(&page{columns: 80}, c.status)
		if strings.Count(got, c.once) != 1 || strings.Contains(got, c.hidden) {
			t.Errorf("want %q once and no %q in\n%s", c.once, c.hidden, got)
		}
		if all := statusOn(&page{columns: 80, showsDetails: true}, c.status); !strings.Contains(all, c.hidden) {
			t.Errorf("--all lacks %q:\n%s", c.hidden, all)
		}
	}
}

func TestATerminalGetsTheOtherFiguresOfAServerWithAll(t *testing.T) {
	const figures = "7 inactive; 12 connections, 300 B in, 4.0 kB out"
	s := smallPair(func(s *status.ServiceStatus) {
		s.ServedAt = "10.0.0.1:80"
		s.Servers[0].Inactive, s.Servers[0].Stats = 7, status.Stats{Connections: 12, InBytes: 300, OutBytes: 4000}
	})
	for showsDetails, want := range map[bool]int{false: 0, true: 2} {
		got := statusOn(&page{columns: 120, showsDetails: showsDetails}, s)
		if strings.Count(got, figures) != want {
			t.Errorf("want %q %d times in\n%s", figures, want, got)
		}
	}
}

func TestColoursOnlyRepeatTheWords(t *testing.T) {
	s := smallPair(failSecond(hostile()))
	s.Policies[0].Services[0].Name, s.Policies[0].Services[0].Servers[1].Name, s.Share.Name = hostile(), hostile(), hostile()

	plain, coloured := statusOn(&page{columns: 80}, s), statusOn(&page{columns: 80, hasColours: true}, s)

	if !strings.Contains(coloured, "\x1b[1;31mdown\x1b[m") {
		t.Errorf("no red state in %q", coloured)
	}
	if diff := cmp.Diff(plain, ownStyles.ReplaceAllString(coloured, "")); diff != "" {
		t.Errorf("status (-plain +coloured):\n%s", diff)
	}
	if strings.ContainsAny(plain, "\x1b\u009b\u202e") {
		t.Errorf("control characters in %q", plain)
	}
}

var ownStyles = regexp.MustCompile("\x1b\\[[0-9;]*m")
