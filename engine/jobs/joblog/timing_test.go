package joblog

import (
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestMissedRunsAreReportedOnce(t *testing.T) {
	for _, job := range []model.Job{hourly(0), hourly(5 * time.Minute)} {
		d := disk{}
		d.boot(at(0, 30), job)

		r := d.boot(at(3, 10), job)
		expect(t, "next run after an outage", r.Next(at(3, 10)).UTC(), at(4, 0))
		expectEvent(t, r, "job a missed its schedule: LuaVS was not running (3 runs")

		r = d.boot(at(3, 11), job)
		expect(t, "next run after another restart", r.Next(at(3, 11)).UTC(), at(4, 0))
		expect(t, "events after another restart", events(r), nil)
	}
}

// A pausedSince is the switch of a job that has been paused since a time.
type pausedSince struct {
	model.PauseSwitch
	since time.Time
}

func (p pausedSince) Get() *model.Pause { return &model.Pause{Since: p.since} }

func TestRunsDuringAnOutageAreSkippedIfTheJobWasPaused(t *testing.T) {
	for _, c := range []struct {
		catchUp time.Duration
		since   time.Time
		want    string
	}{
		{0, at(0, 40), "the job was paused (3 runs"},
		{time.Hour, at(0, 40), "the job was paused (3 runs"},
		{0, at(3, 5), "LuaVS was not running (3 runs"},
	} {
		job := hourly(c.catchUp)
		d := disk{}
		d.boot(at(0, 30), job)
		job.Tracking.Pause = pausedSince{since: c.since}

		r := d.boot(at(3, 10), job)

		expect(t, "next run", r.Next(at(3, 10)).UTC(), at(4, 0))
		expect(t, "number of events", len(events(r)), 1)
		expectEvent(t, r, c.want)
	}
}

func TestCrashesNeitherLoseNorRepeatACatchUp(t *testing.T) {
	job := hourly(time.Hour)
	d := disk{}
	d.boot(at(0, 30), job)
	d.boot(at(3, 10), job)

	r := d.boot(at(3, 11), job)
	expect(t, "next run after a crash before the catch-up", r.Next(at(3, 11)).UTC(), at(1, 0))
	expect(t, "events before the catch-up", events(r), nil)

	r.Begin(at(3, 11))
	expect(t, "next run during the catch-up", r.Next(at(3, 11)).UTC(), at(4, 0))
	expectEvent(t, r, "catching up now (3 runs")

	r = d.boot(at(3, 12), job)
	expect(t, "next run after a crash during the catch-up", r.Next(at(3, 12)).UTC(), at(4, 0))
	expectEvent(t, r, "interrupted: LuaVS exited unexpectedly")
}

func TestARunThatIsDueDuringAReloadStaysDue(t *testing.T) {
	released := at(1, 0).Add(-time.Second)
	for _, now := range []time.Time{released.Add(2 * time.Second), released.Add(time.Minute)} {
		r := disk{}.boot(at(0, 30), hourly(0))
		r.Release(released)

		r = r.log.Acquire("p.lua", hourly(0), now)

		expect(t, "next run", r.Next(now), at(1, 0))
		expect(t, "events", events(r), nil)
	}
}

func TestARunIsMissedIfItsJobWasUndeclaredForMoreThanAMinute(t *testing.T) {
	r := disk{}.boot(at(0, 30), hourly(0))
	r.Release(at(0, 59))

	r.log.Acquire("p.lua", hourly(0), at(1, 0).Add(time.Second))

	expectEvent(t, r, "the policy did not declare the job (the run of 2020-03-01 01:00:00)")
}

func TestClockChanges(t *testing.T) {
	r := disk{}.boot(at(5, 30), hourly(0))
	r.Begin(at(6, 0))
	r.End(nil, at(6, 0))

	expect(t, "next run after a second back", r.Next(at(6, 0).Add(-time.Second)), at(7, 0))
	expect(t, "next run after hours back", r.Next(at(1, 30)), at(2, 0))
	expect(t, "events after going back", events(r), nil)

	r.Begin(at(4, 30))
	expect(t, "next run after hours forward", r.Next(at(4, 30)), at(5, 0))
	expectEvent(t, r, "the clock was set forward (2 runs")
}

func TestWhichRunsALateStartMisses(t *testing.T) {
	for _, tt := range []struct {
		name        string
		lateness    time.Duration
		isPostponed bool
		want        uint64
	}{
		{"the usual lateness", time.Second, false, 0},
		{"a little more", time.Second + 1, false, 10},
		{"too many to count", time.Hour, false, maxCounted},
		{"on purpose", time.Hour, true, 0},
	} {
		r := disk{}.boot(at(0, 0), jobEvery(100*time.Millisecond))
		if tt.isPostponed {
			r.Postpone()
		}

		r.Begin(r.Next(at(0, 0)).Add(tt.lateness))

		expect(t, tt.name, r.Status().Runs[status.JobMissed], tt.want)
	}
}

func TestJitterUsesItsRangeButDisplacesNoRun(t *testing.T) {
	for jitter, limit := range map[time.Duration]time.Duration{time.Minute: time.Minute, time.Hour: 54 * time.Minute} {
		job := hourly(0)
		job.Tracking.Jitter = jitter

		var longest time.Duration
		for range 100 {
			r := disk{}.boot(at(0, 30), job)
			longest = max(longest, r.Next(at(0, 30)).Sub(at(1, 0)))
		}

		if longest < limit/2 || longest >= limit {
			t.Errorf("jitter %v: got delays of up to %v, want nearly %v", jitter, longest, limit)
		}
	}
}

func TestAVeryLateRunIsMissed(t *testing.T) {
	const day = 24 * time.Hour
	for _, tt := range []struct {
		name                        string
		interval, catchUp, lateness time.Duration
		runs                        bool
	}{
		{"a paused machine", day, 0, 3 * time.Hour, true},
		{"a little later", day, 0, 3*time.Hour + time.Second, false},
		{"years later, at noon", day, 0, 2000*day + 12*time.Hour, false},
		{"years later, just after its time", day, 0, 2000*day + time.Minute, true},
		{"a short catch_up", day, time.Minute, 2 * time.Hour, true},
		{"within catch_up", day, 6 * time.Hour, 5 * time.Hour, true},
		{"beyond catch_up", day, 6 * time.Hour, 7 * time.Hour, false},
		{"a frequent job", time.Minute, 0, 12 * time.Hour, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			job := jobEvery(tt.interval)
			job.Tracking.CatchUp = tt.catchUp
			d := disk{}
			r := d.boot(at(12, 0), job)
			now := r.Next(at(12, 0)).Add(tt.lateness)

			expect(t, "whether it runs", r.Begin(now), tt.runs)

			expect(t, "next run", r.Next(now), job.Schedule.Next(now))
			if !tt.runs {
				expectEvent(t, r, "missed its schedule: LuaVS stalled or the clock was set forward")
				expect(t, "events after a restart", events(d.boot(now, job)), nil)
			}
		})
	}
}

func TestASmallStepBackRepeatsNoRun(t *testing.T) {
	for _, tt := range []struct {
		name      string
		interval  time.Duration
		now, want time.Time
	}{
		{"a minute", time.Hour, at(5, 59), at(7, 0)},
		{"nine minutes", time.Hour, at(5, 51), at(7, 0)},
		{"ten minutes", time.Hour, at(5, 50), at(6, 0)},
		{"a frequent job does not pause", time.Minute, at(5, 51), at(5, 52)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			job := jobEvery(tt.interval)
			d := disk{}
			r := d.boot(at(5, 59), job)
			r.Begin(at(6, 0))
			expect(t, "next run during the last", r.Next(tt.now), tt.want)

			r.End(nil, at(6, 0))
			expect(t, "next run after the last", r.Next(tt.now), tt.want)
			expect(t, "next run after a restart", d.boot(tt.now, job).Next(tt.now).UTC(), tt.want)
		})
	}
}
