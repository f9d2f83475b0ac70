package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
)

// A job is a function that a policy schedules with every or cron. The engine tracks its runs and their results.

func TestFrequentReloadsNeitherStarveNorRepeatAJob(t *testing.T) {
	const (
		minutes          = 5
		reloadsPerMinute = 6
	)
	tests := map[string]string{
		"every":                 `every("1m", tick)`,
		"cron with jitter":      `cron("* * * * *", { jitter = "50s" }, tick)`,
		"declared by a handler": `on("reload", function() cron("* * * * *", { jitter = "1h" }, tick) end)`,
	}
	for name, job := range tests {
		t.Run(name, func(t *testing.T) {
			withActivePolicy(t, "", func(l *live) {
				policy := `local function tick() print("tick") end ` + job
				l.advance(59 * time.Second)

				for minute := 1; minute <= minutes; minute++ {
					for range reloadsPerMinute {
						l.load(policy)
						l.advance(time.Minute / reloadsPerMinute)

						// A job without a name is named after its line, so the next reload moves it to another.
						policy = "\n" + policy
					}
					l.expectLogged("tick", minute)
				}
			})
		})
	}
}

func TestAManualRunOfAJobReportsItsResultAndDuration(t *testing.T) {
	const policy = `
cron("@yearly", { name = "succeeds" }, function() sleep("2s") end)
cron("@yearly", function() error("oops") end, { name = "fails" })
cron("@yearly", { name = "hangs", timeout = "3s" }, function() pcall(sleep, "1h") end)`
	tests := []struct{ job, wantResult, wantDuration string }{
		{"succeeds", "ok", "2s"},
		{"fails", "failed", "0s"},
		{"hangs", "timeout", "3s"},
	}
	withActivePolicy(t, policy, func(l *live) {
		for _, tt := range tests {
			run, err := l.engine.RunJob(l.Context(), engine.JobRequest{Name: tt.job})

			if err != nil {
				l.Fatalf("running %s: %v", tt.job, err)
			}
			l.expect("result of "+tt.job, fmt.Sprint(run.Result), tt.wantResult)
			l.expect("duration of "+tt.job, fmt.Sprint(run.Took()), tt.wantDuration)
		}
		l.expectCount("failures of the policy", len(l.policy.Config().Failures()), 2)
	})
}

// The job is due every second, but its first run never ends, so all later runs are skipped. The status counts
// each of them, while the event history gets only an occasional entry.
func TestSkippedRunsDoNotFloodTheHistory(t *testing.T) {
	const policy = `cron("* * * * * *", { name = "hung" }, function() sleep("10h") end)`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(time.Hour)

		_, err := l.engine.RunJob(l.Context(), engine.JobRequest{Name: "hung"})
		l.expectIn("the error of a manual run", fmt.Sprint(err), "job hung has been running for")

		// The reload interrupts the first run.
		l.load(policy)
		l.advance(0)

		job := l.currentStatus().Jobs()[0]
		l.expect("runs by result", fmt.Sprint(job.Runs), "map[interrupted:1 skipped:3599]")
		l.expectCount("entries for skipped runs", len(l.journalEntries(journal.JobSkipped)), 6)
		l.expectCount("entries for interrupted runs", len(l.journalEntries(journal.JobInterrupted)), 1)
	})
}

// Virtual time starts on a Saturday at midnight UTC, and Tokyo is nine hours ahead of UTC.
func TestTheStatusListsLiveJobsWithUniqueNamesInTheirTimeZones(t *testing.T) {
	const policy = `for _ = 1, 2 do every("1d", { timezone = "Asia/Tokyo" }, print) end
a = cron("@daily", { name = "a" }, print)
b = cron("@daily", { name = "b" }, print)`
	withActivePolicy(t, policy, func(l *live) {
		l.run(`a:cancel() b:cancel()`)
		l.run(`cron("0 3 * * 7", { name = "a", timezone = "Asia/Tokyo" }, print)`)

		var jobs []string
		for _, job := range l.currentStatus().Jobs() {
			jobs = append(jobs, job.Name+" "+job.Next.UTC().Format("Mon 15h"))
		}
		l.expect("next runs", strings.Join(jobs, ", "), "a Sat 18h, policy.lua:1 Sat 15h, policy.lua:1#2 Sat 15h")
	})
}

// Earlier releases ignored the third argument, so a policy that passes anything there must still load.
func TestAnInvalidThirdArgumentOfAJobDoesNotRejectThePolicy(t *testing.T) {
	const policy = `every("1h", print, "note") cron("@daily", print, { timezone = "Mars", x = 1 })`
	withActivePolicy(t, policy, func(l *live) {
		l.expectCount("jobs", len(l.currentStatus().Jobs()), 2)
		l.expectLogged("invalid job options", 1)
	})
}
