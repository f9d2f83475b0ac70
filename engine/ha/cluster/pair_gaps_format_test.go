package cluster

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"testing"
)

// releasedGaps is the record of 0.17.0 for a peer that has long lacked a virtual server. It must never change.
const releasedGaps = `[{"peer":"192.0.2.2:8849","service":"tcp 10.0.0.1:80","name":"web","kind":"service",` +
	`"since":"2027-01-04T12:00:00Z","shown":true,"overdue":true}]`

func TestTheGapsThatAReleaseHasSavedAreUsed(t *testing.T) {
	peer := netip.MustParseAddrPort("192.0.2.2:8849")

	gaps := newGapList(nil, map[string][]byte{"peer_gaps": []byte(releasedGaps)})

	want := []Difference{{Peer: peer, Kind: DiffersInService, IsOverdue: true, Services: []string{"web"}}}
	got := gaps.differences(peer)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got the differences %+v, want %+v", got, want)
	}

	// After a rollback, that release reads what this one has saved.
	saved, err := json.Marshal([]gap{gaps.open[gapKey{Peer: peer, Service: "tcp 10.0.0.1:80"}]})
	if err != nil || string(saved) != releasedGaps {
		t.Errorf("the gap is saved as %s (%v), want %s", saved, err, releasedGaps)
	}
}
