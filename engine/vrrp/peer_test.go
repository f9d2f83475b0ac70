package vrrp

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestAPeerThatIsNoLongerHeardIsLost(t *testing.T) {
	peer := netip.MustParseAddr("10.0.0.3")
	s := &Set{peers: recallPeers(nil), declared: map[string]*declared{"web": {Spec: Spec{Name: "web", ID: 1}}}}
	for i, step := range []struct{ heard, wantLost netip.Addr }{{}, {heard: peer}, {wantLost: peer}, {wantLost: peer}, {heard: peer}} {
		s.note([]standing{{Status: Status{Name: "web", Peer: step.heard}}})
		if got := s.StatusOf("web").LostPeer; got != step.wantLost {
			t.Errorf("step %d: the lost peer is %v, want %v", i, got, step.wantLost)
		}
	}
}

// A disk is a keeper that counts its writes.
type disk struct {
	records map[string][]byte
	writes  int
}

func (d *disk) Recall() map[string][]byte { return d.records }

func (d *disk) Keep(key string, value any) {
	d.writes++
	d.records[key], _ = json.Marshal(value)
}

func TestARestartRemembersThePeer(t *testing.T) {
	first, second := netip.MustParseAddr("10.0.0.3"), netip.MustParseAddr("10.0.0.4")
	saved := &disk{records: map[string][]byte{}}
	var started time.Time
	lostAfter := func(priority uint8, heard ...netip.Addr) netip.Addr {
		s := NewSet(Options{Keeper: forgetful{}, Peers: saved})
		s.declared["web"] = &declared{Spec: Spec{Name: "web", ID: 1, Priority: priority}, since: started}
		for _, peer := range append(heard, netip.Addr{}) {
			s.note([]standing{{Status: Status{Name: "web", Peer: peer}}})
		}
		return s.StatusOf("web").LostPeer
	}
	lostAfter(0, first, second, first, second)
	if saved.writes != 2 {
		t.Errorf("%d writes, want one for the first peer and one for the loss", saved.writes)
	}
	if got := lostAfter(0); got != second {
		t.Errorf("after a restart the lost peer is %v, want %v", got, second)
	}
	if got := lostAfter(100); got.IsValid() {
		t.Errorf("beside keepalived, whose backups are silent, the lost peer is %v", got)
	}
	started = time.Now().Add(time.Hour) // however slow the test is
	if got := lostAfter(0); got.IsValid() {
		t.Errorf("before it could be heard, the lost peer is %v", got)
	}
}

func TestALastWordIsNoSplitBrain(t *testing.T) {
	for priority, overlapped := range map[uint8]bool{unfitPriority: false, usualPriority: true} {
		m, now := &machine{}, time.Now()
		m.noteRival(now, advert{from: netip.MustParseAddr("10.0.0.3"), priority: priority, every: time.Second})
		m.endRivalry(now.Add(2 * time.Second))
		if !m.out.reclaim || m.out.sawReturn == overlapped || strings.Contains(m.reason, "master too") != overlapped {
			t.Errorf("after an advert with priority %d: %q, repeats its event: %v", priority, m.reason, m.out.reclaim)
		}
	}
}
