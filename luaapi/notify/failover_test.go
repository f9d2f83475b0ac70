package notify

import (
	"testing"

	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/engine/vrrp"
)

func TestANoteOfAFailoverNamesTheVIP(t *testing.T) {
	withNotifier(t, "", func(t *testing.T, r *rig) {
		for kind, want := range map[journal.Kind]string{
			journal.Master: "vrrp web is master: why (VIP 10.0.0.1)",
			journal.Unfit:  "vrrp web is ineligible: why (VIP 10.0.0.1)",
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
	got := causesAtPeers(&share.Status{Peers: []share.Peer{
		{Name: "lb2", Takeover: share.Takeover{Readiness: share.ReadinessIneligible, Reason: "nginx is down"}},
		{Name: "lb3", Takeover: share.Takeover{Readiness: share.ReadinessReady}},
		{Name: "lb4", Takeover: share.Takeover{Readiness: share.ReadinessYielded}},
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
			unfit, unserved := model.NewProblem(model.ProblemVIPUnfit, master.Unfit), model.NewProblem(model.ProblemVIPUnserved, master.Unfit)
			unfit.VIP, unserved.VIP = master.String(), master.String()

			r.become(master)
			r.setOpen(unfit, unserved)

			alone(r).expect(atLength, want)
		})
	}
}
