package monitor

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// runsSoon reports whether the next run is due within a few seconds after a time.
func runsSoon(m *Monitor, after time.Time) bool {
	wait := m.owningSet().Queue.When(m).Sub(after)
	return wait >= 0 && wait <= 10*time.Second
}

func checkEvery(interval time.Duration) model.Check {
	check := tcpCheck()
	check.Schedule = schedule.Every(interval)
	return check
}

func TestANewClockLeavesTheScheduleOfAnIntervalAlone(t *testing.T) {
	m := monitorAfter(checkEvery(time.Hour), passed)
	before := m.scheduledAt

	m.owningSet().Stalled(stall.Stall{ClockShift: time.Hour}, noon)

	expect(t, "the next regular run", m.scheduledAt, before)
	expect(t, "runs soon", runsSoon(m, noon), false)
}

func TestARunThatWasDueDuringAStallFollowsIt(t *testing.T) {
	m := monitorAfter(checkEvery(time.Hour), passed)
	end := noon.Add(2 * time.Hour)

	m.owningSet().Stalled(stall.Stall{Ended: end}, end)

	expect(t, "runs soon", runsSoon(m, end), true)
}

func TestOnlyANewIntervalMakesACheckRunAfterAReload(t *testing.T) {
	cron := checkOnceAt(noon.Add(time.Hour))
	slowCron := cron
	slowCron.Slow = time.Hour
	tests := []struct {
		name          string
		before, after model.Check
		want          bool
	}{
		{"the same interval", checkEvery(time.Hour), checkEvery(time.Hour), false},
		{"another interval", checkEvery(time.Hour), checkEvery(2 * time.Hour), true},
		{"another time of day", cron, checkOnceAt(noon.Add(2 * time.Hour)), false},
		{"an interval that applies only while down", cron, slowCron, false},
	}
	for _, tt := range tests {
		m := monitorAfter(tt.before, passed)

		m.owningSet().reuseMonitor(m, m.servers[0], &tt.after, noon)

		expect(t, tt.name, runsSoon(m, noon), tt.want)
	}
}

func TestOnlyAnExtraRunOfACronCheckIsRetriedUntilItIsUp(t *testing.T) {
	scheduled := noon.Add(time.Hour)
	tests := []struct {
		name          string
		first, second check.Result
		at            time.Time
		want          bool
	}{
		{"an extra pass", passed, passed, noon, false},
		{"an extra failure", passed, refused, noon, true},
		{"a scheduled failure", passed, refused, scheduled, false},
		{"a scheduled failure during retries", refused, refused, scheduled, true},
		{"too few passes", refused, passed, noon, true},
	}
	for _, tt := range tests {
		check := checkOnceAt(scheduled)
		check.Limits.Rise = 2
		m := monitorAfter(check, tt.first)

		m.owningSet().Report(m, tt.second, tt.at)

		expect(t, tt.name, runsSoon(m, tt.at), tt.want)
	}
}

func TestASetWithoutAPollerHasNothingToWaitFor(t *testing.T) {
	set := newLoop().set
	expect(t, "the next flush", set.Flush(), time.Time{})
	expect(t, "the channel", set.Ready(), nil)
}

func TestAReloadAppliesANewIntervalForThePresentState(t *testing.T) {
	setSlow := func(c *model.Check) { c.Slow = time.Second }
	setFast := func(c *model.Check) { c.Fast = time.Second }
	tests := []struct {
		name    string
		history results
		edit    func(*model.Check)
		want    bool
	}{
		{"slow while down", results{refused}, setSlow, true},
		{"slow while up", results{passed}, setSlow, false},
		{"fast while falling", results{passed, refused}, setFast, true},
		{"fast while up", results{passed}, setFast, false},
		{"no edit while falling", results{passed, refused}, func(*model.Check) {}, false},
	}
	for _, tt := range tests {
		check := patientCheck()
		check.Schedule = schedule.Every(time.Hour)
		m := monitorAfter(check, tt.history...)
		tt.edit(&check)

		m.owningSet().reuseMonitor(m, m.servers[0], &check, noon)

		expect(t, tt.name, runsSoon(m, noon), tt.want)
	}
}

func TestASavedRunFromTheFutureDoesNotPostponeARequestedOne(t *testing.T) {
	m := monitorAfter(tcpCheck())
	now := time.Now()
	m.Restore([]model.SavedCheck{{ID: m.check.ID, State: stateUp, At: now.Add(time.Hour)}}, stateUp, "")

	m.owningSet().scheduleExtraRun(m, now)

	expect(t, "runs soon", runsSoon(m, now), true)
}
