package summary

import (
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status/assess"
)

func TestTheReadinessOfAPeerIsSaidInOneLine(t *testing.T) {
	yield := vrrp.Yield{Since: time.Now(), By: "ann", Why: "new kernel"}
	tests := map[string]vrrp.Status{
		"is ready to take over":                              {Fit: true},
		"holds the VIPs":                                     {Fit: true, State: vrrp.Master},
		"holds the VIPs, but is ineligible (no disk)":        {Unfit: "no disk", State: vrrp.Master},
		notReady + "has yielded (new kernel)":                {Unfit: "yielded by ann: new kernel", Yield: yield},
		notReady + "is ineligible (no server is up)":         {Unfit: "no server is up"},
		notReady + "is ineligible (eth0 is down)":            {Fit: true, Offline: true, Reason: "eth0 is down"},
		notReady + "is waiting for the first results":        {},
		notReady + "is ineligible (" + simulatedReason + ")": {Fit: true, State: vrrp.Master, Simulated: true},
	}
	for want, vip := range tests {
		vip.ID = 51
		r := Routers([]vrrp.Status{vip})[0]
		peer := cluster.Peer{Name: "lb2", Takeover: cluster.Takeover{Readiness: r.Readiness, Reason: r.Reason, IsMaster: r.IsMaster}}
		if got := ReadinessText(&cluster.Status{Peers: []cluster.Peer{peer}}); got != "failover: lb2 "+want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAPeerThatLacksAVirtualServerIsNotCalledReady(t *testing.T) {
	for isMaster, want := range map[bool]string{
		false: "is eligible, but would not serve everything",
		true:  "holds the VIPs, but does not serve everything",
	} {
		peer := cluster.Peer{Takeover: cluster.Takeover{Readiness: cluster.ReadinessReady, IsMaster: isMaster, IsIncomplete: true}}
		if got, condition := peerReadiness(peer); got != want || condition != assess.Warn {
			t.Errorf("got %q and %q, want %q as a warning", got, condition, want)
		}
	}
}

const notReady = "is not ready to take over: it "

func TestAPeerOfUnknownReadinessIsNeverCalledReady(t *testing.T) {
	tests := map[cluster.PeerState]string{
		cluster.PeerAgrees:      "is not compared, because it runs another release",
		cluster.PeerStopped:     notReady + "has stopped",
		cluster.PeerUnreachable: "may not be ready to take over: it is unreachable",
	}
	for state, want := range tests {
		got, _ := peerReadiness(cluster.Peer{State: state, Takeover: cluster.Takeover{Readiness: cluster.ReadinessUnknown}})
		if got != want {
			t.Errorf("%s: got %q, want %q", state, got, want)
		}
	}
}

func TestThereIsNoReadinessWithoutACommonVRRP(t *testing.T) {
	if got := Routers([]vrrp.Status{{Name: "an announce"}}); got == nil || len(got) > 0 {
		t.Errorf("got the routers %#v, want an empty list", got)
	}
	if got := ReadinessText(&cluster.Status{Peers: []cluster.Peer{{Name: "lb2"}}}); got != "" {
		t.Errorf("got the line %q, want none", got)
	}
}
