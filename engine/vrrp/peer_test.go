package vrrp

import (
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestAPeerThatIsNoLongerHeardIsLost(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.3")
	s := &Set{declared: map[string]*declared{"web": {Spec: Spec{Name: "web", ID: 1}}}}
	for i, step := range []struct{ heard, wantLost netip.Addr }{{}, {heard: peer}, {wantLost: peer}, {wantLost: peer}, {heard: peer}} {
		s.note([]standing{{Status: Status{Name: "web", Peer: step.heard}}})
		if got := s.StatusOf("web").LostPeer; got != step.wantLost {
			t.Errorf("step %d: the lost peer is %v, want %v", i, got, step.wantLost)
		}
	}
}

func TestALastWordIsNoSplitBrain(t *testing.T) {
	for priority, overlapped := range map[uint8]bool{unfitPriority: false, usualPriority: true} {
		m, now := &machine{}, time.Now()
		m.noteRival(now, advert{from: netip.MustParseAddr("10.0.0.3"), priority: priority, every: time.Second})
		m.endRivalry(now.Add(2 * time.Second))
		if !m.out.reclaim || IsReturn(m.reason) == overlapped || strings.Contains(m.reason, "master too") != overlapped {
			t.Errorf("after an advert with priority %d: %q, repeats its event: %v", priority, m.reason, m.out.reclaim)
		}
	}
}
