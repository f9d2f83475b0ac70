package doctor

import (
	"testing"
	"time"

	"luavs/ipvs"
)

func TestAServerIsFullUntilItFallsBelowItsLowerThreshold(t *testing.T) {
	for lower, readings := range map[uint32][]struct {
		connections uint32
		full        bool
	}{
		0:  {{99, false}, {100, true}, {75, true}, {74, false}, {99, false}},
		90: {{100, true}, {90, true}, {89, false}},
	} {
		var m LoadMeter
		for _, r := range readings {
			d := ipvs.Destination{Weight: 1, UpperThreshold: 100, LowerThreshold: lower}
			e := ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: d, Active: 1, Inactive: r.connections - 1}}}
			if got := m.Measure(&e, time.Time{}).Full; got != r.full {
				t.Errorf("lower threshold %d, %d connections: full is %v", lower, r.connections, got)
			}
		}
	}
}

func TestAServiceIsIdleSoonAfterItsLastConnection(t *testing.T) {
	start := time.Now()
	var m LoadMeter
	for _, r := range []struct {
		after       time.Duration
		total, rate uint64
		busy        bool
	}{
		{0, 1000, 500, true},
		{time.Second, 1000, 500, true},
		{idleAfter, 1000, 300, false},
		{time.Minute, 1001, 0, true},
	} {
		e := ipvs.Entry{Stats: ipvs.Stats{Connections: r.total, ConnectionRate: r.rate}}
		if got := m.Measure(&e, start.Add(r.after)).Busy; got != r.busy {
			t.Errorf("after %v: busy is %v", r.after, got)
		}
	}
	if LoadOf(&ipvs.Entry{Stats: ipvs.Stats{Connections: 1000}}).Busy {
		t.Error("clients of the past make it busy")
	}
}

func TestRaisingTheThresholdEndsAnOverload(t *testing.T) {
	for threshold, want := range map[uint32]bool{19: true, 20: true, 21: false, 0: false} {
		var m LoadMeter
		e := ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: ipvs.Destination{Weight: 1, UpperThreshold: 20}, Active: 20}}}
		m.Measure(&e, time.Time{})
		e.Destinations[0].UpperThreshold, e.Destinations[0].Active = threshold, 18
		if got := m.Measure(&e, time.Time{}).Full; got != want {
			t.Errorf("from 20 to %d: full is %v", threshold, got)
		}
	}
}
