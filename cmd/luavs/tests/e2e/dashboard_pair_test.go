package e2e

import (
	"context"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/dashboard"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
)

// openViews opens a dashboard that has no daemon behind it, for states that need a kernel or a second machine.
func (b *browser) openViews(view func(context.Context, summary.Query) (summary.View, error)) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.t.Fatal(err)
	}
	server := dashboard.Server{View: view, Keys: api.NewKeys("http://"+listener.Addr().String()+"/", store.Volatile().Records("dashboard"))}
	var serving sync.WaitGroup
	b.t.Cleanup(serving.Wait)
	serving.Go(func() { server.Serve(b.t.Context(), listener) })
	key, err := server.Keys.Change(b.t.Context(), api.KeyRequest{New: &api.Key{Name: "maria", Until: time.Now().Add(time.Hour)}})
	if err != nil {
		b.t.Fatal(err)
	}
	b.call("Page.navigate", object{"url": key.URL})
}

var lb2 = netip.MustParseAddr("10.0.0.3")

// masterOfAPair is the status of lb1. The two web servers have the same weight, but web2 has had three times the clients.
func masterOfAPair() status.Status {
	noChecks := []status.CheckStatus{}
	serving := func(name, addr string) status.ServerStatus {
		return status.ServerStatus{Name: name, Addr: addr, State: model.StateUp, Serving: true, Weight: 1, Serves: 1, Checks: noChecks}
	}
	web := status.ServiceStatus{
		Name: "web", Service: "tcp 10.0.0.1:80", Settled: true,
		Servers: []status.ServerStatus{serving("web1", "10.0.0.11:80"), serving("web2", "10.0.0.12:80")},
		Members: []status.MemberStatus{{Addr: "10.0.0.11:80", Weight: 1, CountedConnections: 10}, {Addr: "10.0.0.12:80", Weight: 1, CountedConnections: 30}},
	}
	replica := status.ServerStatus{
		Name: "pg2", Addr: "10.0.0.22:5432", State: model.StateDown, Standby: true, Replica: true, Weight: 1, Checks: noChecks,
		Why: []status.Reason{{Rule: "other-role", Text: "role replica, want primary"}},
	}
	db := status.ServiceStatus{
		Name: "db", Service: "tcp 10.0.0.1:5432", Settled: true, Draining: []status.DrainStatus{},
		Servers: []status.ServerStatus{serving("pg1", "10.0.0.21:5432"), replica},
		Members: []status.MemberStatus{{Addr: "10.0.0.21:5432", Weight: 1}},
	}
	db.Servers[0].Primary = true
	peer := cluster.Peer{Name: "lb2", Address: netip.AddrPortFrom(lb2, cluster.DefaultPeerPort), State: cluster.PeerAgrees}
	peer.Takeover.Readiness = cluster.ReadinessReady
	return status.Status{
		Now:      time.Now(),
		Policies: []status.PolicyStatus{{Name: "site.lua", Services: []status.ServiceStatus{web, db}}},
		Share:    &cluster.Status{Name: "lb1", Peers: []cluster.Peer{peer}},
		VIPs: []vrrp.Status{{
			Name: "site", ID: 1, State: vrrp.Master, Since: time.Now().Add(-5 * time.Minute), Fit: true, Peer: lb2,
			Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32")}},
		}},
	}
}

func TestDashboardShowsAPair(t *testing.T) {
	servertest.Installed(t, "chromium")
	var current atomic.Pointer[status.Status]
	show := func(change func(*status.Status)) {
		s := masterOfAPair()
		change(&s)
		current.Store(&s)
	}
	show(func(*status.Status) {})
	failover := history.Entry{
		Kind: history.Master, Reason: "no advertisement from 10.0.0.3 for 3s", Count: 1, Subjects: []history.Subject{{Name: "vrrp site"}},
	}
	b := newBrowser(t)
	b.openViews(func(_ context.Context, q summary.Query) (summary.View, error) {
		return summary.Look(status.StreamOf(*current.Load()), []history.Entry{failover}, q)
	})

	b.showsTexts(".director :is(b, small, .role)", "lb1 (here) master 5m holds 10.0.0.1 lb2 backup ready to take over, in sync")
	b.shows("recent", "vrrp site is master: no advertisement from lb2 for 3s")
	b.until(`document.querySelector("#recent use").getAttribute("href") === "#standby"`)
	b.showsTexts(".state b", "primary standby up up")
	b.showsTexts(".work", "gets clients no clientshealthy replica 25% of clients 75% of clients")
	b.screenshot("pair")
	b.fitsAPhone()
	b.screenshot("pair-phone")
	b.resize(1440)
	b.enter(".pool h2 a", "")
	b.showsTexts(`#servers [data-key="10.0.0.22:5432"] .reason`, "healthy replica")
	b.enter(".bar a", "")

	show(func(s *status.Status) { s.Policies[0].Services[0].Settled = false })
	b.shows("verdict", "Starting")
	b.showsNoGreen("#verdict")

	show(func(s *status.Status) {
		s.VIPs[0].State, s.VIPs[0].Master = vrrp.Backup, lb2
		s.Share.Peers[0].Takeover.IsMaster = true
		s.Policies[0].Services[0].BackupOf = "vrrp site"
	})
	b.shows("verdict", "Clients go through lb2")
	b.showsTexts(`[data-key="10.0.0.11:80"] .work`, "in rotation, ready for a takeover")

	show(func(s *status.Status) {
		s.VIPs[0].Peer, s.VIPs[0].LostPeer = netip.Addr{}, lb2
		s.Share.Peers[0].State, s.Share.Peers[0].Problem = cluster.PeerUnreachable, "lb2 does not respond"
		s.Reported = []problem.Problem{problem.New(problem.PolicyRejected, "site.lua:3: oops").About("site.lua")}
		s.Problems = []string{"site.lua:3: oops"}
	})
	b.shows("verdict", "lb2 is unreachable")
	b.showsOnce("there is no backup")
	b.showsNoGreen("#verdict")
	b.showsOnce("site.lua:3: oops")
	b.showsTexts(".problem code", "policy-rejected")
	b.fitsAPhone()
}
