package checks_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A check with a cron schedule also runs outside its schedule, at startup and when its server is resumed. Such a run
// is retried until the server is up, since the server would otherwise stay out until the next scheduled run. The delay
// between retries doubles from a second to a minute. The virtual time of these tests starts at midnight UTC.

func TestCronChecksRetryOnlyUnscheduledRuns(t *testing.T) {
	const src = `
		runs = 0
		healthy = false
		web = virtual_server "10.0.0.1:80" {
			real_server "192.168.0.1:80",
			check = check.lua { cron = "CRON_TZ=UTC 0 * * * *", rise = 3, fall = 1, function()
				runs = runs + 1
				return healthy
			end },
		}`
	const inRotation, outOfRotation = "192.168.0.1:80*1", ""

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		// expectRuns counts the runs since its previous call, or since the last reload.
		expectRuns := func(when, wantRuns, wantMembers string) {
			l.Helper()
			l.ExpectLua("runs "+when, `return runs`, wantRuns)
			l.ExpectMembers(when, wantMembers)
			l.RunLua(`runs = 0`)
		}

		l.Advance(150 * time.Second)
		expectRuns("after failing at startup", "8", outOfRotation)

		// The retries continue across a reload, and end with the three passes that rise requires.
		l.Load(src)
		l.RunLua(`healthy = true`)
		l.Advance(10 * time.Minute)
		expectRuns("after the first recovery", "3", inRotation)

		l.RunLua(`healthy = false`)
		l.RunLua(`web.servers[1]:maintenance()`)
		l.RunLua(`web.servers[1]:resume()`)
		l.Advance(10 * time.Second)
		expectRuns("after failing when resumed", "4", outOfRotation)

		l.RunLua(`healthy = true`)
		l.Advance(10 * time.Minute)
		expectRuns("after the second recovery", "3", inRotation)

		// The reload makes healthy false again, so the run at one o'clock fails.
		l.Load(src)
		l.Advance(time.Hour)
		expectRuns("after failing on schedule", "1", outOfRotation)
	})
}

func TestAWindowEndsTheRetriesOfACronCheck(t *testing.T) {
	const src = `
		local quiet_time = window { cron = "CRON_TZ=UTC 5 * * * *", duration = "10m" }
		virtual_server "10.0.0.1:80" {
			real_server "192.168.0.1:80",
			check = check.lua { cron = "@yearly", initial = "fully-up", fall = 100, except = quiet_time, function()
				return false
			end },
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		isRetrying := func() bool { return l.PolicyStatus().Services[0].Servers[0].Checks[0].Retrying }

		l.Advance(4 * time.Minute)
		if !isRetrying() {
			l.Error("the check is not retried before the window opens, want retries")
		}

		l.Advance(4 * time.Minute)
		if isRetrying() {
			l.Error("the check is retried during the window, want no retries")
		}
	})
}
