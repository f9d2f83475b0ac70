package vrrp

import (
	"testing"
	"time"
)

func TestOnlyWeightsDelayPreemption(t *testing.T) {
	const (
		soon = keepalivedPause + skew100/4

		// The adverts are a second apart, and the wait counts from the last one that the backup has accepted.
		afterOne = down100 - time.Second
		afterTwo = down100 - 2*time.Second
	)
	for name, tt := range map[string]struct {
		isWeighted, greets bool
		adverts            []uint8
		want               time.Duration
	}{
		"a failed check":              {isWeighted: true, adverts: []uint8{101, 99}, want: afterOne},
		"it keeps failing":            {isWeighted: true, adverts: []uint8{101, 99, 99}, want: afterTwo},
		"it recovers":                 {isWeighted: true, adverts: []uint8{101, 99, 99, 101}, want: down100},
		"it fails again":              {isWeighted: true, adverts: []uint8{101, 99, 101, 99}, want: afterOne},
		"only the master has weights": {adverts: []uint8{101, 99, 99}, want: afterTwo},
		"a failback with weights":     {isWeighted: true, adverts: []uint8{99}, want: afterOne},
		"a failback without weights":  {adverts: []uint8{99}, want: soon},
		"an ineligible master":        {isWeighted: true, adverts: []uint8{101, 99, unfitPriority}, want: soon},
		"a resignation":               {isWeighted: true, adverts: []uint8{101, 99, noPriority}, want: skew100 / 4},
		"without priority":            {isWeighted: true, greets: true, adverts: []uint8{101, 99}, want: skew100 / 4},
	} {
		x := newBackup(t, 100)
		x.preferred = true
		x.greets = tt.greets
		x.setEligibility(x.now, eligibility{Known: true, Weighted: tt.isWeighted})

		for _, priority := range tt.adverts {
			x.pass(time.Second - centisecond)
			x.hear(lowerHost, priority, time.Second)
		}

		expect(t, name+": role", x.role, backup)
		expect(t, name+": time until the takeover", x.deadline.Sub(x.now), tt.want)
	}
}
