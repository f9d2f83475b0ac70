package watch

import (
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/ipvs"
)

// keepReceiving runs rounds for some time, with new visits in each.
func (d *director) keepReceiving(span time.Duration, v visit) {
	for range span / interval {
		d.receive(4, v)
		d.pass(interval)
	}
}

func TestSamplesOfAnyTableKeepToTheirShareOfACore(t *testing.T) {
	for cost, want := range map[time.Duration]int{time.Millisecond: 60, 100 * time.Millisecond: 20, time.Second: 2} {
		d := newDirector(t, ipvs.NAT)
		d.sampleCost = cost
		d.keepReceiving(10*time.Minute, servedByNAT)
		if d.samples != want {
			t.Errorf("%d samples that cost %v, want %d", d.samples, cost, want)
		}
	}
}

func TestCostlySamplesStillFindAndKeepAFault(t *testing.T) {
	for cost, within := range map[time.Duration]time.Duration{60 * time.Millisecond: 2 * interval, time.Second: maxRest} {
		d := newDirector(t, ipvs.NAT)
		d.sampleCost = cost
		d.keepReceiving(interval, servedByNAT)
		d.keepReceiving(within, stuck)
		d.expect(doctor.NATReturnPath)
		d.keepReceiving(10*time.Minute, stuck)
		d.expectLogged(1, 0)
	}
}

func TestTheCostOfASampleIsMeasured(t *testing.T) {
	d := newDirector(t, ipvs.NAT)
	for range 1000 { // a coarse CPU clock may miss a single sample
		d.receive(100, servedByNAT)
		d.pass(interval)
		if d.watcher.sampling.cost > 0 {
			return
		}
	}
	t.Error("no sample has a cost")
}
