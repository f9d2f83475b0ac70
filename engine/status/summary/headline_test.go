package summary

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

// machines is like [site], but the servers of all virtual servers are called web1, web2 and so on.
func machines(services ...string) status.Status {
	s := site(services...)
	for i := range s.Policies[0].Services {
		service := &s.Policies[0].Services[i]
		for j := range service.Servers {
			srv := &service.Servers[j]
			srv.Name = fmt.Sprint("web", j+1)
			srv.Serving = srv.Serving || assess.IsUp(srv) && !srv.IsWeightless()
		}
	}
	return s
}

var peerAddr = netip.MustParseAddr("10.0.0.3")

// asPair makes a director lb1, the master of a healthy pair, and then applies a change.
func asPair(s status.Status, change func(*vrrp.Status, *cluster.Peer)) status.Status {
	vip := vrrp.Status{
		Name: "site", ID: 1, State: vrrp.Master, Fit: true, Peer: peerAddr,
		Addresses: []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.1/32")}},
	}
	peer := cluster.Peer{Name: "lb2", Address: netip.AddrPortFrom(peerAddr, cluster.DefaultPeerPort), State: cluster.PeerAgrees}
	change(&vip, &peer)
	s.VIPs, s.Share = []vrrp.Status{vip}, &cluster.Status{Name: "lb1", Peers: []cluster.Peer{peer}}
	return s
}

func asBackup(vip *vrrp.Status, _ *cluster.Peer) { vip.State, vip.Master = vrrp.Backup, peerAddr }

func peerSays(t cluster.Takeover) func(*vrrp.Status, *cluster.Peer) {
	return func(_ *vrrp.Status, peer *cluster.Peer) { peer.Takeover = t }
}

func losePeer(vip *vrrp.Status, peer *cluster.Peer) {
	vip.Peer, vip.LostPeer = netip.Addr{}, peerAddr
	peer.State, peer.Problem = cluster.PeerUnreachable, "lb2 does not respond"
}

func withRejected(s status.Status, file string) status.Status {
	s.Reported = []problem.Problem{problem.New(problem.PolicyRejected, file+":3: oops").About(file)}
	s.Problems = []string{file + ":3: oops"}
	return s
}

func viewOfAll(t *testing.T, s status.Status) View {
	t.Helper()
	v, err := Look(status.StreamOf(s), nil, Query{Limit: 100})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestHeadlines(t *testing.T) {
	forced := machines("..")
	web := &forced.Policies[0].Services[0]
	web.Servers[1].Force, web.Servers[1].Health = &status.Force{}, model.StateUp
	web.Reported = []problem.Problem{problem.New(problem.ServerForced, "forced")}
	web.Reported[0].Server, web.Reported[0].Addr = "web2", web.Servers[1].Addr
	stopped := func(vip *vrrp.Status, peer *cluster.Peer) { vip.Peer, peer.State = netip.Addr{}, cluster.PeerStopped }
	otherSecret := func(_ *vrrp.Status, peer *cluster.Peer) {
		peer.State, peer.Problem = cluster.PeerRejects, "another secret"
	}
	yielded := func(vip *vrrp.Status, peer *cluster.Peer) {
		asBackup(vip, peer)
		vip.Fit, vip.Unfit, vip.Yield.Since = false, "yielded by maria", now.Add(-time.Minute)
	}
	closed := machines("mmS", "mm", ".x")
	for i := range 2 {
		closed.Policies[0].Services[i].Closure = &model.Closure{By: "maria", Expires: now.Add(time.Hour)}
	}
	lacksService := func(change func(*vrrp.Status, *cluster.Peer)) status.Status {
		s := asPair(machines("."), change)
		s.Share.Differences = []cluster.Difference{{Kind: cluster.DiffersInService, IsHere: true, Services: []string{"db"}}}
		return s
	}
	for want, s := range map[string]status.Status{
		"warn: web2 is down, web1 is unchecked. 0 of 2 servers up, 1 unchecked":                                                      machines("ux"),
		"warn: lb1 is not ready to take over. Clients go through lb2; 1 of 1 server up":                                              lacksService(asBackup),
		"warn: lb1 does not serve everything. 1 of 1 server up":                                                                      lacksService(func(*vrrp.Status, *cluster.Peer) {}),
		"warn: a and b are closed by maria for another 60m, web2 is down. Clients of a get the sorry server; those of b are refused": closed,

		"well: All is well. 4 of 4 servers up":                                                                                   machines("..", ".."),
		"warn: web2 is down, web3 is drained. Clients are served; 2 of 6 servers up":                                             machines(".xd", ".xd"),
		"warn: web2 (b) is down. Clients are served; 3 of 4 servers up":                                                          machines("..", ".x"),
		"hand: web2 and web3 are in maintenance. Clients are served; 1 of 3 servers up":                                          machines(".mm"),
		"hand: web2 is at weight 0. Clients are served; 2 of 2 servers up":                                                       machines(".w"),
		"warn: 9 servers are down. Clients are served; 1 of 10 servers up":                                                       machines(".xxxxxxxxx"),
		"warn: web2 is forced up. Clients are served; 2 of 2 servers up":                                                         forced,
		"warn: web2 is down, a has a problem. Clients are served; 1 of 2 servers up":                                             machines(".x!"),
		"warn: web2 is down. 1 of 2 servers up":                                                                                  machines(".xM"),
		"bad: a and b are on their sorry server. Their clients get the sorry server":                                             machines("xS", "xS", "."),
		"bad: a is on its sorry server, b has no server in rotation. Clients of a get the sorry server; those of b are affected": machines("xS", "x"),

		"warn: 1 policy file not applied, web2 is down. Clients are served; 1 of 2 servers up": withRejected(machines(".x"), "p.lua"),
		"warn: 1 policy file not applied. 2 of 2 servers up":                                   withRejected(machines(".."), "new.lua"),
		"warn: 1 policy file not applied. No policy is active":                                 withRejected(status.Status{}, "p.lua"),

		"well: All is well. Clients go through lb2; 1 of 1 server up":                                     asPair(machines("."), asBackup),
		"hand: lb1 has yielded. Clients go through lb2; 1 of 1 server up":                                 asPair(machines("."), yielded),
		"warn: lb2 is unreachable, web2 is down. Clients are served; 1 of 2 servers up":                   asPair(machines(".x"), losePeer),
		"warn: lb2 has stopped. Clients are served; 1 of 1 server up":                                     asPair(machines("."), stopped),
		"warn: lb2 does not share commands. Clients are served; 1 of 1 server up":                         asPair(machines("."), otherSecret),
		"bad: a has no server in rotation. This is the backup; clients are affected if lb2 sees the same": asPair(machines("x"), asBackup),

		"warn: lb2 is not ready to take over. Clients are served; 1 of 1 server up": asPair(machines("."), peerSays(cluster.Takeover{Readiness: cluster.ReadinessYielded})),
		"warn: lb2 is master too. Clients are served; 1 of 1 server up":             asPair(machines("."), peerSays(cluster.Takeover{Readiness: cluster.ReadinessReady, IsMaster: true})),

		"warn: a has 30 of 31 servers up. 1 server down for 4m: refused (web1)": machines("x" + strings.Repeat(".", 30)),
	} {
		o := viewOfAll(t, s).Summary
		h := o.Headline
		if got := fmt.Sprintf("%s: %s. %s", h.Condition, h.Title, h.Text); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if o.Condition != h.Condition || o.Condition != assess.Well && o.Title == "All is well" {
			t.Errorf("%s: monitoring gets %s: %v", want, o.Condition, o)
		}
	}
}

// withForce forces up the first server of a site, whose checks fail. A dead one does not even accept connections.
func withForce(s status.Status, isDead bool) status.Status {
	web := &s.Policies[0].Services[0]
	srv := &web.Servers[0]
	srv.Force, srv.Health, srv.Failed = &status.Force{}, model.StateDown, isDead
	web.Reported = []problem.Problem{problem.New(problem.ServerForced, "forced")}
	web.Reported[0].Server, web.Reported[0].Addr = srv.Name, srv.Addr
	return s
}

func TestOnlyPassingChecksProveThatClientsAreServed(t *testing.T) {
	silenced := machines("xx")
	silenced.Policies[0].Services[0].Silence = problem.Silence{problem.ServiceAffected}
	for want, s := range map[string]status.Status{
		"web1 and web2 are down. 0 of 2 servers up": silenced,
		"web3 is down. 2 of 3 servers up":           machines("..X"),
		"web1 is forced up although its checks fail. web1 still gets clients; 0 of 1 server up, 1 forced":  withForce(machines("."), false),
		"web1 is forced up although its checks fail. web1 still gets clients; 1 of 2 servers up, 1 forced": withForce(machines(".."), false),
		"web1 is down but forced up. 2 of 3 servers up":                                                    withForce(machines("..."), true),
	} {
		h := viewOfAll(t, s).Summary.Headline
		if got := h.Title + ". " + h.Text; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// A key that is limited to some virtual servers sees no VIPs.
func TestABackupWithHiddenVIPsDoesNotSayThatClientsAreServed(t *testing.T) {
	s := machines(".x")
	s.Policies[0].Services[0].BackupOf = "vrrp site"

	if h := viewOfAll(t, s).Summary.Headline; h.Text != "1 of 2 servers up" {
		t.Errorf("got %+v", h)
	}
}

func TestAnOutageSaysOnlyWhatIsKnownOfClients(t *testing.T) {
	failingOpen := machines("XX", "XX", ".")
	for i := range 2 {
		failingOpen.Policies[0].Services[i].FailingOpen = true
	}
	page := machines("xS")
	page.Policies[0].Services[0].Members[0].SorryPage = true
	for _, c := range []struct {
		site status.Status
		want string
	}{
		{failingOpen, "a and b are failing open. Their clients still go to the failing servers"},
		{machines("X"), "a sends clients to servers that are down. Its clients still go to the failing servers"},
		{page, "a is on its sorry page. Its clients get the sorry page"},
		{machines("x"), "a has no server in rotation. Clients are affected"},
		{
			asPair(failingOpen, asBackup),
			"a and b are failing open. This is the backup; their clients still go to the failing servers if lb2 sees the same",
		},
	} {
		h := viewOfAll(t, c.site).Summary.Headline
		if got := h.Title + ". " + h.Text; got != c.want || h.Condition != assess.Bad {
			t.Errorf("got  %s: %s\nwant bad: %s", h.Condition, got, c.want)
		}
	}
}

func TestHeadlineOfAMasterThatIsStartingAndLacksAService(t *testing.T) {
	s := asPair(machines("."), func(vip *vrrp.Status, peer *cluster.Peer) {
		asBackup(vip, peer)
		peer.Takeover = cluster.Takeover{Readiness: cluster.ReadinessStarting, IsMaster: true, IsIncomplete: true}
	})
	h := viewOfAll(t, s).Summary.Headline
	if h.Condition != assess.Warn || h.Title != "lb2 does not serve everything" {
		t.Errorf("got %+v", h)
	}
}

func TestOnlyASmallSiteHasLines(t *testing.T) {
	for servers, isSmall := range map[int]bool{27: true, 28: false} {
		v := viewOfAll(t, machines(".", strings.Repeat(".", servers)))
		hasLines := len(v.Rows[0].Lines) > 0 || len(v.Rows[1].Lines) > 0
		if v.Small != isSmall || hasLines != isSmall || (v.Seen != "") != isSmall {
			t.Errorf("with %d more servers: small %v, lines %v, seen %q", servers, v.Small, hasLines, v.Seen)
		}
	}
}
