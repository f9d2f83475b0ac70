package admin

import (
	"slices"
	"testing"

	"luavs/engine/share"
)

// A peer's problem, and the reason why it has yielded or is ineligible, may name any virtual server.
func TestALimitedKeySeesNoReasonsOfAPeer(t *testing.T) {
	peer := share.Peer{Name: "lb2", Problem: "about payroll"}
	peer.Takeover = share.Takeover{Readiness: share.ReadinessYielded, Reason: "payroll is moving", Tracked: "payroll up"}

	visible := membership(&share.Status{Peers: []share.Peer{peer}})

	want := share.Peer{Name: "lb2", Takeover: share.Takeover{Readiness: share.ReadinessYielded}}
	if !slices.Equal(visible.Peers, []share.Peer{want}) {
		t.Errorf("got %+v, want %+v", visible.Peers, want)
	}
}
