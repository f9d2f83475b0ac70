package cluster_test

import (
	"testing"

	"luavs/engine/ha/cluster"
)

const webVIP, dbVIP, otherVIP = "10.0.0.1", "10.0.0.11", "10.0.0.21"

func router(vip string, readiness cluster.Readiness, reason string) cluster.Router {
	return cluster.Router{ID: 51, VIPs: []string{vip}, Readiness: readiness, Reason: reason}
}

func (d *director) takeover() cluster.Takeover { return d.Status().Peers[0].Takeover }

func TestADirectorKnowsWhetherItsPeerCouldTakeOver(t *testing.T) {
	web, db := router(webVIP, cluster.ReadinessReady, ""), router(dbVIP, cluster.ReadinessReady, "")
	master := web
	master.IsMaster = true
	tracking := web
	tracking.Tracked = "nginx up"
	ready := cluster.Takeover{Readiness: cluster.ReadinessReady}
	tests := map[string]struct {
		theirs []cluster.Router
		want   cluster.Takeover
	}{
		"a tracked check":      {[]cluster.Router{tracking, db}, cluster.Takeover{Readiness: cluster.ReadinessReady, Tracked: "nginx up"}},
		"ready":                {[]cluster.Router{web, db}, ready},
		"master":               {[]cluster.Router{master}, cluster.Takeover{Readiness: cluster.ReadinessReady, IsMaster: true}},
		"master of one of two": {[]cluster.Router{master, db}, ready},
		"yielded for one of two": {
			[]cluster.Router{web, router(dbVIP, cluster.ReadinessYielded, "yielded by\aann\nmore")},
			cluster.Takeover{Readiness: cluster.ReadinessYielded, Reason: "yielded by.ann"},
		},
		"ineligible for a VIP of others": {[]cluster.Router{web, router(otherVIP, cluster.ReadinessIneligible, "no")}, ready},
		"no VIP in common":               {[]cluster.Router{router(otherVIP, cluster.ReadinessReady, "")}, cluster.Takeover{}},
		"a value of a later release": {
			[]cluster.Router{web, router(dbVIP, "new", "")}, cluster.Takeover{Readiness: cluster.ReadinessUnknown},
		},
	}
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("without a vrrp", lb1.takeover(), cluster.Takeover{})
		lb1.ReportRouters([]cluster.Router{web, db})
		c.expect("before the peer has loaded its policies", lb1.takeover().Readiness, cluster.ReadinessStarting)

		for name, test := range tests {
			lb2.ReportRouters(test.theirs)
			propagate()
			c.expect(name, lb1.takeover(), test.want)
			c.expect("state of the peer", lb1.peerState(), cluster.PeerAgrees)
		}

		lb2.ReportRouters([]cluster.Router{web})
		propagate()
		c.cut(lb1)
		c.expect("out of touch", lb1.takeover(), cluster.Takeover{Readiness: cluster.ReadinessUnknown})
	})
}
