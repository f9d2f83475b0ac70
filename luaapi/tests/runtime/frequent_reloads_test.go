package runtime_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A policy may be reloaded more often than its checks run. The checks must make progress all the same.

// reloadEvery reloads a policy at an interval until the total time has passed.
func reloadEvery(l *policytest.Live, interval, total time.Duration, src string) {
	for range total / interval {
		l.Advance(interval)
		l.Load(src)
	}
}

// policyWithSixServers returns a policy with the given check. The engine staggers the first checks of several servers,
// so most of them are not due immediately.
func policyWithSixServers(check string) string {
	return fmt.Sprintf(`
		local settings = { check = %s }
		for i = 1, 6 do settings[i] = real_server("192.168.0." .. i .. ":80") {} end
		web = virtual_server "10.0.0.1:80" (settings)`, check)
}

func TestReloadsDoNotPostponeFirstChecks(t *testing.T) {
	for _, schedule := range []string{`every = "5s"`, `cron = "0 3 * * *"`} {
		t.Run(schedule, func(t *testing.T) {
			src := policyWithSixServers(`check.lua { function() return true end, ` + schedule + ` }`)

			policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
				reloadEvery(l, 100*time.Millisecond, 3*time.Second, src)

				l.ExpectLua("servers up", `return #web:up()`, "6")
			})
		})
	}
}

// A reload cancels a run that is waiting for a response. The run must be repeated immediately, or frequent reloads
// would keep it from ever reaching its timeout.
func TestReloadsDoNotKeepASilentServerUp(t *testing.T) {
	const timing = `every = "2s", timeout = "1s", fall = 3`
	responding := policyWithSixServers(`check.lua { ` + timing + `, function() sleep(0) return true end }`)
	silent := policyWithSixServers(`check.lua { ` + timing + `, function() sleep(60) return true end }`)

	policytest.WithActivePolicy(t, responding, func(l *policytest.Live) {
		l.Advance(5 * time.Second)
		l.ExpectLua("servers up while they respond", `return #web:up()`, "6")

		reloadEvery(l, 1100*time.Millisecond, 15*time.Second, silent)

		l.ExpectLua("servers down once they are silent", `return #web:down()`, "6")
	})
}
