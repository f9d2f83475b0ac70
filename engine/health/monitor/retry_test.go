package monitor

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
)

// tenthMinutes is the schedule of the cron line "*/10 * * * *".
type tenthMinutes struct{}

func (tenthMinutes) Next(t time.Time) time.Time {
	return t.Truncate(10 * time.Minute).Add(10 * time.Minute)
}

// After a repair, only a cron check that was down runs outside its schedule, and only until a scheduled run passes.
func TestWhenACronCheckLeavesItsScheduleAfterARepair(t *testing.T) {
	const down, repaired = "fail fail fail ", "fail fail fail repair early-pass "
	for name, tt := range map[string]struct {
		steps     string
		wantEarly bool
	}{
		"it has never failed":           {"repair", false},
		"it has failed once":            {"fail repair", false},
		"it fails while warming up":     {"repair fail", false},
		"it is down":                    {down + "repair", true},
		"it has risen early":            {repaired, true},
		"it has risen during a repair":  {down + "early-pass repair", true},
		"a scheduled run has failed":    {repaired + "fail", true},
		"a scheduled run has passed":    {repaired + "pass", false},
		"it fails after that":           {repaired + "pass fail", false},
		"it was down in an older crash": {repaired + "pass fail repair", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			decl := tcpCheck()
			decl.Schedule = tenthMinutes{}
			decl.Limits.Fall = 3
			server := newServer("192.168.0.1", decl)
			loop := newLoop()
			loop.load(config.Config{}, server)
			m := server.monitors[0]
			report := func(result check.Result, at time.Time) {
				time.Sleep(time.Until(at))
				loop.set.Report(m, result, at)
			}

			for step := range strings.FieldsSeq("early-pass pass pass " + tt.steps) {
				switch step {
				case "pass":
					report(passed, m.scheduledAt)
				case "fail":
					report(refused, m.scheduledAt)
				case "early-pass":
					report(passed, time.Now().Add(time.Second))
				case "repair":
					m.Repaired(time.Now(), time.Hour)
				}
			}

			expect(t, name+": that the next run is early", loop.queue.When(m).Before(m.scheduledAt), tt.wantEarly)
		})
	}
}
