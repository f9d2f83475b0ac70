package api

import (
	"slices"
	"testing"

	"luavs/engine/ha/cluster"
)

// A peer's problem, and the reason why it has yielded or is ineligible, may name any virtual server.
func TestALimitedKeySeesNoReasonsOfAPeer(t *testing.T) {
	peer := cluster.Peer{Name: "lb2", Problem: "about payroll"}
	peer.Takeover = cluster.Takeover{Readiness: cluster.ReadinessYielded, Reason: "payroll is moving", Tracked: "payroll up"}

	visible := membership(&cluster.Status{Peers: []cluster.Peer{peer}})

	want := cluster.Peer{Name: "lb2", Takeover: cluster.Takeover{Readiness: cluster.ReadinessYielded}}
	if !slices.Equal(visible.Peers, []cluster.Peer{want}) {
		t.Errorf("got %+v, want %+v", visible.Peers, want)
	}
}
