package notify

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// alone returns a site of which only one director is simulated.
func alone(r *rig) *site { return &site{t: r.t, lb: []*rig{r}, running: []*rig{r}} }

func TestIneligibilityIsReportedUnlessAnOutageCausesItEverywhere(t *testing.T) {
	ofUnfitMaster := asBackup
	ofUnfitMaster.MasterIsUnfit = true
	reported := []string{"lb1 problem vip-unfit", "lb1 note note"}
	for name, tt := range map[string]struct {
		role   vrrp.Status
		fields string
		want   []string
	}{
		"the master":            {role: asMaster, want: []string{"lb1 problem service-affected"}},
		"the backup":            {role: ofUnfitMaster},
		"only the backup":       {role: asBackup, want: reported},
		"the outage is ignored": {role: asMaster, fields: `ignore = "service-affected"`, want: reported},
	} {
		t.Run(name, func(t *testing.T) {
			withNotifier(t, tt.fields, func(_ *testing.T, r *rig) {
				tt.role.Unfit, tt.role.Peer = "no server is up", peerIP(1)
				unfit := problem.New(problem.VIPUnfit, tt.role.Unfit)
				unfit.VIP = tt.role.String()

				r.become(tt.role)
				r.notifier.NoteFailover(vrrp.Change{Policy: "test.lua", Of: unfit.VIP, Kind: history.Unfit})
				r.setOpen(serviceDown("shop"), unfit)

				alone(r).expect(atLength, tt.want...)
			})
		})
	}
}

func TestALostMasterIsOneWarningThatDoesNotWaitForThePause(t *testing.T) {
	withNotifier(t, "", func(_ *testing.T, r *rig) {
		survivor := asMaster
		survivor.Missing = []netip.Addr{peerIP(1)}
		unreachable := problem.New(problem.PeerUnreachable, "timeout").About("10.0.0.3:8849")
		r.become(survivor)
		r.notifier.NoteFailover(vrrp.Change{Policy: "test.lua", Kind: history.Master})
		alone(r).expect(15*time.Second, "lb1 note note")

		r.setOpen(unreachable, problem.New(problem.PeerGone, "silent"))
		alone(r).expect(15*time.Second, "lb1 problem vrrp-peer-gone")
		alone(r).expect(atLength)

		// The director returns, but share still does not reach it.
		r.become(asMaster)
		r.setOpen(unreachable)
		alone(r).expect(atLength, "lb1 resolved vrrp-peer-gone", "lb1 problem peer-unreachable")
	})
}
