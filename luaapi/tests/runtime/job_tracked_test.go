package runtime_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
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
			policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
				policy := `local function tick() print("tick") end ` + job
				l.Advance(59 * time.Second)

				for minute := 1; minute <= minutes; minute++ {
					for range reloadsPerMinute {
						l.Load(policy)
						l.Advance(time.Minute / reloadsPerMinute)

						// A job without a name is named after its line, so the next reload moves it to another.
						policy = "\n" + policy
					}
					l.ExpectLogged("tick", minute)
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
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		for _, tt := range tests {
			run, err := l.Engine.RunJob(l.Context(), request.Job{Name: tt.job})

			if err != nil {
				l.Fatalf("running %s: %v", tt.job, err)
			}
			l.Expect("result of "+tt.job, fmt.Sprint(run.Result), tt.wantResult)
			l.Expect("duration of "+tt.job, fmt.Sprint(run.Took()), tt.wantDuration)
		}
		l.ExpectCount("failures of the policy", len(problem.FailuresOf(l.Policy.Config().Problems())), 2)
	})
}

// The job is due every second, but its first run never ends, so all later runs are skipped. The status counts
// each of them, while the event history gets only an occasional entry.
func TestSkippedRunsDoNotFloodTheHistory(t *testing.T) {
	const policy = `cron("* * * * * *", { name = "hung" }, function() sleep("10h") end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Hour)

		_, err := l.Engine.RunJob(l.Context(), request.Job{Name: "hung"})
		l.ExpectIn("the error of a manual run", fmt.Sprint(err), "job hung has been running for")

		// The reload interrupts the first run.
		l.Load(policy)

		job := l.Status().Jobs()[0]
		l.Expect("runs by result", fmt.Sprint(job.Runs), "map[interrupted:1 skipped:3599]")
		l.ExpectCount("entries for skipped runs", len(l.HistoryEntries(history.JobSkipped)), 6)
		l.ExpectCount("entries for interrupted runs", len(l.HistoryEntries(history.JobInterrupted)), 1)
	})
}

// Virtual time starts on a Saturday at midnight UTC, and Tokyo is nine hours ahead of UTC.
func TestTheStatusListsLiveJobsWithUniqueNamesInTheirTimeZones(t *testing.T) {
	const policy = `for _ = 1, 2 do every("1d", { timezone = "Asia/Tokyo" }, print) end
a = cron("@daily", { name = "a" }, print)
b = cron("@daily", { name = "b" }, print)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.RunLua(`a:cancel() b:cancel()`)
		l.RunLua(`cron("0 3 * * 7", { name = "a", timezone = "Asia/Tokyo" }, print)`)

		var jobs []string
		for _, job := range l.Status().Jobs() {
			jobs = append(jobs, job.Name+" "+job.Next.UTC().Format("Mon 15h"))
		}
		l.Expect("next runs", strings.Join(jobs, ", "), "a Sat 18h, policy.lua:1 Sat 15h, policy.lua:1#2 Sat 15h")
	})
}

func TestAnInvalidOptionAfterTheFunctionOfAJobRejectsThePolicy(t *testing.T) {
	for src, want := range map[string]string{
		`every("1h", print, "note")`:                         "want a table of options as the last argument",
		`cron("@daily", print, { timezone = "Asia/Tokio" })`: `unknown time zone "Asia/Tokio"`,
		`cron("@daily", print, { onec = true })`:             `unknown field "onec"`,
	} {
		policytest.ExpectLoadError(t, src, policy.Options{}, want)
	}
}
