package daemon

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

func TestByDefaultAStopDoesNotWaitAsABackupOrInACluster(t *testing.T) {
	backup := vrrp.Status{State: vrrp.Backup, Master: netip.MustParseAddr("10.0.0.3")}
	if stageAfterRelease([]vrrp.Status{backup}, false) == model.BeforeExit {
		t.Error("a backup waits")
	}
	if stageAfterRelease(nil, true) == model.BeforeExit {
		t.Error("a director in a cluster waits")
	}
}
