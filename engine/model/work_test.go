package model

import (
	"testing"
	"time"
)

func TestWorkSaysWhatItIsDoing(t *testing.T) {
	expect(t, "title", Work{Kind: WorkJob, Name: "nightly"}.Title(), "job nightly")

	for want, work := range map[string]Work{
		"running":                   {},
		"queued":                    {Pending: true},
		"due in 1m0s":               {Pending: true, Due: noon.Add(time.Minute)},
		"due in 0s":                 {Pending: true, Due: noon.Add(-time.Minute)},
		"waiting at a.lua:9 for 3s": {WaitsAt: "a.lua:9", WaitingSince: noon.Add(-3100 * time.Millisecond)},

		"waiting at a.lua:9 for the program ssh, which continues until it exits": {WaitsAt: "a.lua:9", Program: "ssh"},
	} {
		expect(t, "progress", work.Progress(noon), want)
	}
}
