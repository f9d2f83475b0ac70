package notify

import (
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

func TestANoteOfAFailoverNamesTheVIP(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		for kind, want := range map[history.Kind]string{
			history.Master: "vrrp web is master: why (VIP 10.0.0.1)",
			history.Unfit:  "vrrp web is ineligible: why (VIP 10.0.0.1)",
		} {
			got := r.notifier.failoverText(vrrp.Change{Of: "vrrp web", Kind: kind, Reason: "why", VIPs: "10.0.0.1"})
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

func TestANewMasterSaysWhyItsPeersCannotHoldTheVIP(t *testing.T) {
	const want = "; lb2 reports: nginx is down; lb4 has yielded"
	got := causesAtPeers(&cluster.Status{Peers: []cluster.Peer{
		{Name: "lb2", Takeover: cluster.Takeover{Readiness: cluster.ReadinessIneligible, Reason: "nginx is down"}},
		{Name: "lb3", Takeover: cluster.Takeover{Readiness: cluster.ReadinessReady}},
		{Name: "lb4", Takeover: cluster.Takeover{Readiness: cluster.ReadinessYielded}},
	}})
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUnservedVIPIsOneAlertOnTheMaster(t *testing.T) {
	for fields, want := range map[string]string{"": "lb1 problem vip-unserved", `ignore = "vip-unserved"`: "lb1 problem vip-unfit"} {
		withNotifier(t, fields, func(_ *testing.T, r *rig) {
			master := asMaster
			master.Unfit, master.Peer = "nginx is down", peerIP(1)
			unfit, unserved := problem.New(problem.VIPUnfit, master.Unfit), problem.New(problem.VIPUnserved, master.Unfit)
			unfit.VIP, unserved.VIP = master.String(), master.String()

			r.become(master)
			r.setOpen(unfit, unserved)

			alone(r).expect(atLength, want)
		})
	}
}
