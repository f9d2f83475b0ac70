package roll

import (
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/status"
)

func TestAPairWithoutItsPeerRollsOnlyOnTheMaster(t *testing.T) {
	const service = "tcp 10.0.0.1:80"
	ofVRRP, ofAnnounce := []vrrp.Status{{ID: 51}}, []vrrp.Status{{}}
	for name, c := range map[string]struct {
		peer             cluster.PeerState
		vips             []vrrp.Status
		backupOf         string
		waits, isRefused bool
	}{
		"a backup with its peer":    {peer: cluster.PeerBehind, vips: ofVRRP, backupOf: "vrrp web", waits: true},
		"a backup without":          {peer: cluster.PeerUnreachable, vips: ofVRRP, backupOf: "vrrp web", isRefused: true},
		"a master with its peer":    {peer: cluster.PeerAgrees, vips: ofVRRP, waits: true},
		"a master without":          {peer: cluster.PeerRejects, vips: ofVRRP},
		"the peer may have clients": {peer: cluster.PeerUnreachable, vips: ofAnnounce, waits: true},
	} {
		services := []status.ServiceStatus{{Service: service, Name: "web", BackupOf: c.backupOf, Servers: []status.ServerStatus{{Addr: "10.1.0.1:80"}}}}
		at, err := snapshotOf(status.Status{
			Policies: []status.PolicyStatus{{Services: services}}, VIPs: c.vips, Share: &cluster.Status{Peers: []cluster.Peer{{State: c.peer}}},
		}, "web")
		if err != nil {
			t.Fatal(err)
		}
		err = at.checkHasClients(map[string]bool{service: true})
		waits := at.reading.InCluster
		if waits != c.waits || (err != nil) != c.isRefused {
			t.Errorf("%s: it waits for the peer: %v; the error is %v", name, waits, err)
		}
	}
}
