package cluster_test

import (
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/internal/testkit/servertest"
)

const (
	reportEvery = 5 * time.Second
	deployment  = 15 * time.Minute
)

// A site is what one director declares. Its virtual servers have their names as keys.
type site struct {
	routers []cluster.Router
	cluster.Offers
}

func newSite(changes ...func(*site)) site {
	offer := cluster.Offer{VIP: webVIP, Ability: cluster.AbilityServes, Servers: 1, ServersOrSelf: 1}
	s := site{routers: []cluster.Router{router(webVIP, cluster.ReadinessReady, "")}}
	s.Services = map[string]cluster.OfferedService{"web": {Name: "web", Offer: offer}, "db": {Name: "db", Offer: offer, CheckLag: time.Minute}}
	for _, change := range changes {
		change(&s)
	}
	return s
}

func withDB(change func(*cluster.OfferedService)) func(*site) {
	return func(s *site) {
		db := s.Services["db"]
		change(&db)
		s.Services["db"] = db
	}
}

func withoutDB(s *site) { delete(s.Services, "db") }

var (
	failingDB  = withDB(func(d *cluster.OfferedService) { d.Ability = cluster.AbilityFails })
	startingDB = withDB(func(d *cluster.OfferedService) {
		d.Ability, d.Servers, d.ServersOrSelf = cluster.AbilityUndecided, 0, 0
	})
	obstructedDB = withDB(func(d *cluster.OfferedService) { d.Obstacle = "forwarding is off" })
	silencedDB   = withDB(func(d *cluster.OfferedService) { d.IsExempt = true })
)

type sites map[*director]site

// run lets the directors report for some time, as their daemons do.
func (all sites) run(d time.Duration) {
	for range d / reportEvery {
		for director, s := range all {
			director.ReportRouters(s.routers)
			director.ReportOffers(cluster.Offers{Services: maps.Clone(s.Services), HasNotifier: s.HasNotifier})
		}
		time.Sleep(reportEvery)
	}
}

// differences returns a text such as "service [db] overdue".
func (d *director) differences() string {
	var all []string
	for _, diff := range d.Status().Differences {
		text := fmt.Sprint(diff.Kind, " ", diff.Services)
		if diff.Obstacle != "" {
			text += " as " + diff.Obstacle
		}
		if diff.IsHere {
			text += " here"
		}
		if diff.IsOverdue {
			text += " overdue"
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}

func TestWhatPeersCountAsADifference(t *testing.T) {
	otherServers := withDB(func(d *cluster.OfferedService) { d.Servers, d.ServersOrSelf = 2, 2 })
	ownServer := withDB(func(d *cluster.OfferedService) { d.Servers = 2 })
	unelected := withDB(func(d *cluster.OfferedService) { d.VIP = "" })
	local := withDB(func(d *cluster.OfferedService) { d.VIP, d.IsLocal = "", true })
	atLB1 := withDB(func(d *cluster.OfferedService) { d.Addr = addrOf(1) })
	secondVRRP := func(s *site) {
		s.routers = append(s.routers, router(dbVIP, cluster.ReadinessReady, ""))
		withDB(func(d *cluster.OfferedService) { d.VIP = dbVIP })(s)
	}
	noVRRP := func(s *site) { s.routers = []cluster.Router{} }
	simulated := func(s *site) { s.routers[0].IsSimulated = true }
	tests := map[string]struct {
		first, second     site
		onFirst, onSecond string
	}{
		"the same":               {newSite(), newSite(), "", ""},
		"a missing service":      {newSite(), newSite(withoutDB), "service [db]", "service [db] here"},
		"a missing vrrp":         {newSite(secondVRRP), newSite(unelected), "vip [db]", "vip [db] here"},
		"a simulated vrrp":       {newSite(), newSite(simulated), "vip [db web]", "vip [db web] here"},
		"a VIP added by hand":    {newSite(local), newSite(unelected), "vip [db]", "vip [db] here"},
		"an unreachable farm":    {newSite(), newSite(failingDB), "ability [db]", "ability [db] here"},
		"an obstacle":            {newSite(), newSite(obstructedDB), "ability [db] as forwarding is off", "ability [db] as forwarding is off here"},
		"an obstacle on both":    {newSite(obstructedDB), newSite(obstructedDB), "", ""},
		"that and a lost farm":   {newSite(obstructedDB), newSite(obstructedDB, failingDB), "ability [db]", "ability [db] here"},
		"other servers":          {newSite(), newSite(otherServers), "servers [db]", "servers [db]"},
		"another id":             {newSite(), newSite(func(s *site) { s.routers[0].ID++ }), "id []", "id []"},
		"one notifier":           {newSite(func(s *site) { s.HasNotifier = true }), newSite(), "notifier []", "notifier [] here"},
		"an outage":              {newSite(failingDB), newSite(failingDB), "", ""},
		"a starting peer":        {newSite(), newSite(startingDB), "", ""},
		"each is its own server": {newSite(), newSite(ownServer), "", ""},
		"an own address":         {newSite(local), newSite(withoutDB), "", ""},
		"a director's address":   {newSite(local, atLB1), newSite(unelected, atLB1), "", ""},
		"no vrrp":                {newSite(noVRRP), newSite(noVRRP, withoutDB), "", ""},
		"silenced by the owner":  {newSite(silencedDB), newSite(withoutDB), "", ""},
		"silenced by the other":  {newSite(), newSite(silencedDB, failingDB, otherServers), "", ""},
	}
	for name, test := range tests {
		withPeers(t, func(c *testCluster) {
			lb1, lb2 := c.joinTwo()
			sites{lb1: test.first, lb2: test.second}.run(90 * time.Second)
			c.expect(name+" on lb1", lb1.differences(), test.onFirst)
			c.expect(name+" on lb2", lb2.differences(), test.onSecond)
			c.expect(name+" is incomplete", lb1.takeover().IsIncomplete, strings.HasSuffix(test.onSecond, " here") && !test.first.HasNotifier)
		})
	}
}

func TestOneBackupMayServeTwoMasters(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		c.spec.Peers = append(c.spec.Peers, netip.AddrPortFrom(addrOf(3), cluster.DefaultPeerPort))
		lb1, lb2 := c.joinTwo()
		lb3 := c.join(3)
		onItsVIP := withDB(func(d *cluster.OfferedService) { d.VIP = dbVIP })
		second := newSite(onItsVIP, func(s *site) { delete(s.Services, "web") })
		second.routers = []cluster.Router{router(dbVIP, cluster.ReadinessReady, "")}
		backup := newSite(onItsVIP)
		backup.routers = append(backup.routers, second.routers...)
		all := sites{lb1: newSite(withoutDB), lb2: second, lb3: backup}

		all.run(time.Minute)
		c.expect("differences", lb1.differences()+lb2.differences()+lb3.differences(), "")

		delete(backup.Services, "db")
		all.run(time.Minute)
		c.expect("on the master of db", lb2.differences(), "service [db]")
		c.expect("on the other master", lb1.differences(), "")
	})
}

func TestARestartNeitherEndsNorRenewsADifference(t *testing.T) {
	servertest.Slow(t)
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		restartBoth := func(want string) {
			lb2.stop()
			sites{lb1: newSite()}.run(time.Minute)
			c.expect("while the peer is stopped", lb1.differences(), want)
			lb1.stop()
			lb1 = c.join(1)
			c.expect("after an own restart", lb1.differences(), want)
			lb2 = c.join(2)
			sites{lb1: newSite()}.run(reportEvery)
			sites{lb1: newSite(), lb2: newSite(startingDB)}.run(2 * reportEvery)
			c.expect("while the peer starts", lb1.differences(), want)
		}
		sites{lb1: newSite(), lb2: newSite(failingDB)}.run(deployment - 2*time.Minute)
		restartBoth("ability [db]")
		sites{lb1: newSite(), lb2: newSite(failingDB)}.run(time.Minute)
		restartBoth("ability [db] overdue")
		c.expect("on the director that cannot serve", strings.Contains(lb2.differences(), "overdue"), false)

		sites{lb1: newSite(failingDB), lb2: newSite(failingDB)}.run(time.Minute)
		c.expect("during an outage", lb1.differences(), "ability [db] overdue")
		sites{lb1: newSite(), lb2: newSite()}.run(reportEvery)
		c.expect("after the repair", lb1.differences(), "")
	})
}

func TestADifferenceOfAStoppedPeerDoesNotGrowButCanBeSilenced(t *testing.T) {
	servertest.Slow(t)
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		sites{lb1: newSite(), lb2: newSite(withoutDB)}.run(reportEvery)
		lb2.stop()
		sites{lb1: newSite()}.run(2 * deployment)
		c.expect("after half an hour", lb1.differences(), "service [db]")
		sites{lb1: newSite(silencedDB)}.run(reportEvery)
		c.expect("after the silence", lb1.differences(), "")
	})
}

func TestAnOutageThatOneDirectorNoticesLaterIsNoDifference(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		up, down := newSite(), newSite(failingDB)
		for _, phase := range []sites{{lb1: up, lb2: down}, {lb1: down, lb2: down}, {lb1: up, lb2: down}, {lb1: up, lb2: up}} {
			for range time.Minute / reportEvery {
				phase.run(reportEvery)
				c.expect("differences", lb1.differences()+lb2.differences(), "")
			}
		}
	})
}

func TestASurvivorKnowsWhatItLacksUntilThatIsRepaired(t *testing.T) {
	servertest.Slow(t)
	onSecondVRRP := func(s *site) {
		s.routers = append(s.routers, router(dbVIP, cluster.ReadinessReady, ""))
		withDB(func(d *cluster.OfferedService) { d.VIP = dbVIP })(s)
	}
	withoutVIP := withDB(func(d *cluster.OfferedService) { d.VIP = "" })
	for name, test := range map[string]struct {
		master, survivor site
		want             string
	}{
		"a virtual server": {newSite(), newSite(withoutDB), "service [db] here"},
		"its VIP":          {newSite(onSecondVRRP), newSite(withoutVIP), "vip [db] here"},
		"a setting":        {newSite(), newSite(obstructedDB), "ability [db] as forwarding is off here"},
		// Its own checks report that.
		"its servers": {newSite(), newSite(failingDB), ""},
	} {
		withPeers(t, func(c *testCluster) {
			lb1, lb2 := c.joinTwo()
			sites{lb1: test.master, lb2: test.survivor}.run(90 * time.Second)
			lb1.stop()

			sites{lb2: test.survivor}.run(2 * deployment)
			c.expect("without "+name, lb2.differences(), test.want)

			sites{lb2: test.master}.run(reportEvery)
			c.expect("with "+name, lb2.differences(), "")
		})
	}
}

func TestTheStatusHasTheVIPsThatThePeerDeclares(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		lb1.ReportVIPs(map[string]cluster.VIPState{webVIP: cluster.VIPHeld})
		lb2.ReportVIPs(map[string]cluster.VIPState{webVIP: cluster.VIPUnknown, dbVIP: cluster.VIPUnknown})
		time.Sleep(reportEvery)

		c.expect("the VIPs of lb1", strings.Join(lb2.Status().PeerVIPs, " "), webVIP)
	})
}
