package joblog

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestTheResultOfARunIsCountedAndSaved(t *testing.T) {
	for want, err := range map[status.JobResult]error{
		status.JobOK:          nil,
		status.JobFailed:      errors.New("no luck"),
		status.JobTimeout:     model.ErrJobTimeout,
		status.JobInterrupted: model.ErrJobInterrupted,
	} {
		t.Run(string(want), func(t *testing.T) {
			d := disk{}
			r := d.boot(at(0, 30), hourly(0))
			r.Begin(at(1, 0))

			r.End(err, at(1, 1))

			expect(t, "counts", r.Status().Runs, map[status.JobResult]uint64{want: 1})
			expect(t, "is an event", len(events(r)) == 1, err != nil)
			saved := d.boot(at(1, 2), hourly(0)).Status()
			expect(t, "result", saved.Last.Result, want)
			expect(t, "duration", saved.Last.Took(), time.Minute)
			expect(t, "is the last success", saved.LastSuccess.Equal(at(1, 0)), err == nil)
		})
	}
}

func TestAManualRunOverlapsNoOther(t *testing.T) {
	r := disk{}.boot(at(0, 30), hourly(0))

	expect(t, "error of the first", r.BeginManual("ann", at(0, 40)), nil)
	expect(t, "next run", r.Next(at(0, 40)), at(1, 0))

	err := r.BeginManual("bob", at(0, 41))
	expect(t, "error of the second", fmt.Sprint(err), "job a has been running for 1m0s; try again when it has finished")
	expect(t, "the scheduled run begins", r.Begin(at(1, 0)), false)
}

func TestAFrequentJobIsNotSavedAtEachRun(t *testing.T) {
	for _, tt := range []struct {
		name                 string
		interval, catchUp    time.Duration
		isSkipped, wantSaved bool
	}{
		{name: "a frequent run", interval: 29 * time.Second},
		{name: "a rare run", interval: 30 * time.Second, wantSaved: true},
		{name: "a frequent run that catches up", interval: time.Second, catchUp: time.Hour, wantSaved: true},
		{name: "a frequent skip", interval: 29 * time.Second, isSkipped: true},
		{name: "a rare skip", interval: 30 * time.Second, isSkipped: true, wantSaved: true},
	} {
		job := jobEvery(tt.interval)
		job.Tracking.CatchUp = tt.catchUp
		d := disk{}
		r := d.boot(at(0, 0), job)
		first := r.Next(at(0, 0))
		r.Begin(first)
		if !tt.isSkipped {
			r.End(nil, first)
		}
		clear(d)

		r.Begin(r.Next(first))

		expect(t, tt.name+" is saved", len(d) == 1, tt.wantSaved)
	}
}
