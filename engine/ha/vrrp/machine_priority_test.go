package vrrp

import (
	"fmt"
	"testing"
	"time"
)

func TestWeightsCountDuringAProbation(t *testing.T) {
	for served, want := range map[time.Duration]uint8{0: 45, 59 * time.Second: 104, time.Minute: 105} {
		x := newBackup(t, 0)
		x.eligibility.Weight = 5
		x.becomeMaster()

		got := x.advertisedPriority(x.now.Add(served))

		expect(t, fmt.Sprint("priority after ", served), got, want)
	}
}

func TestAPreferredDirectorPreemptsAsSoonAsItsDelayIsOver(t *testing.T) {
	x := newBackup(t, preferredPriority)
	x.preferred = true
	x.preemptDelay = time.Minute
	for ready, want := range map[time.Duration]bool{time.Minute - 1: false, time.Minute: true} {
		got := x.preempts(x.now.Add(ready), usualPriority)

		expect(t, fmt.Sprint("preempts after ", ready), got, want)
	}
}
