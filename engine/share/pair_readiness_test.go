package share_test

import (
	"testing"

	"luavs/engine/share"
)

const webVIP, dbVIP, otherVIP = "10.0.0.1", "10.0.0.11", "10.0.0.21"

func router(vip string, readiness share.Readiness, reason string) share.Router {
	return share.Router{ID: 51, VIPs: []string{vip}, Readiness: readiness, Reason: reason}
}

func (d *director) takeover() share.Takeover { return d.Status().Peers[0].Takeover }

func TestADirectorKnowsWhetherItsPeerCouldTakeOver(t *testing.T) {
	web, db := router(webVIP, share.ReadinessReady, ""), router(dbVIP, share.ReadinessReady, "")
	master := web
	master.IsMaster = true
	tracking := web
	tracking.Tracked = "nginx up"
	ready := share.Takeover{Readiness: share.ReadinessReady}
	tests := map[string]struct {
		theirs []share.Router
		want   share.Takeover
	}{
		"a tracked check":      {[]share.Router{tracking, db}, share.Takeover{Readiness: share.ReadinessReady, Tracked: "nginx up"}},
		"ready":                {[]share.Router{web, db}, ready},
		"master":               {[]share.Router{master}, share.Takeover{Readiness: share.ReadinessReady, IsMaster: true}},
		"master of one of two": {[]share.Router{master, db}, ready},
		"yielded for one of two": {
			[]share.Router{web, router(dbVIP, share.ReadinessYielded, "yielded by\aann\nmore")},
			share.Takeover{Readiness: share.ReadinessYielded, Reason: "yielded by.ann"},
		},
		"ineligible for a VIP of others": {[]share.Router{web, router(otherVIP, share.ReadinessIneligible, "no")}, ready},
		"no VIP in common":               {[]share.Router{router(otherVIP, share.ReadinessReady, "")}, share.Takeover{}},
		"a value of a later release": {
			[]share.Router{web, router(dbVIP, "new", "")}, share.Takeover{Readiness: share.ReadinessUnknown},
		},
	}
	withPeers(t, func(c *cluster) {
		lb1, lb2 := c.joinTwo()
		c.expect("without a vrrp", lb1.takeover(), share.Takeover{})
		lb1.ReportRouters([]share.Router{web, db})
		c.expect("before the peer has loaded its policies", lb1.takeover().Readiness, share.ReadinessStarting)

		for name, test := range tests {
			lb2.ReportRouters(test.theirs)
			propagate()
			c.expect(name, lb1.takeover(), test.want)
			c.expect("state of the peer", lb1.peerState(), share.PeerAgrees)
		}

		lb2.ReportRouters([]share.Router{web})
		propagate()
		c.cut(lb1)
		c.expect("out of touch", lb1.takeover(), share.Takeover{Readiness: share.ReadinessUnknown})
	})
}
