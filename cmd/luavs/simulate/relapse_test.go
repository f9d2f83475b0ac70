package simulate

import "testing"

func TestAServerThatAnEarlyCheckHasReadmittedIsWatched(t *testing.T) {
	const (
		crashes    = `upon("repair", function() sleep(5) c:recovers() sleep(25) c:refuses() end) `
		leavesSoon = `t:wait "165s" t:expect("web", { A, B, C }) t:wait "20s" t:expect("web", { A, B }) `
		slowRepair = `t:answer("exec.run", { command = "repair" }, function()
			  spawn(function() c:recovers() sleep(55) c:refuses() end)
			  return { after = "9s" }
			end) `
		bootsSlowly = `upon("repair", function() sleep(45) c:recovers() sleep(25) c:refuses() end) `
		givenUp     = `t:wait "12m" calls("repair", 3) t:expect_problem "remedy-gave-up" t:expect("web", { A, B })
			t:expect_called("exec.run", { command = "page" })`
		failsOnSchedule = `c:recovers() t:wait "2m" c:refuses() `
		hourlyCron      = `check.http { cron = "5 * * * *", fall = 1 }`
	)
	runFreshStories(t, []freshStory{
		{"cron", hourlyCron, repairAndPage, failsOnSchedule + crashes + leavesSoon + givenUp},
		{"cron with the default fall", `check.http { cron = "3-5 * * * *" }`, repairAndPage,
			failsOnSchedule + crashes + leavesSoon + givenUp},
		{"it is up before the repair ends", hourlyCron, `repair { only_if = function() sleep(4) return true end } page()`,
			failsOnSchedule + slowRepair + givenUp},
		{"every", `check.http { every = "1h", rise = 1 }`, repairAndPage, bootsSlowly + givenUp},
		{"not by a check that failed long before", `{ check.tcp {}, check.http { cron = "5 * * * *", fall = 2 } }`, `repair { within = "10m" }`,
			`c:recovers() t:wait "2m" c:fails("broken", "http") t:wait "5m" c:recovers() t:wait "2h"
			upon("repair", function() c:fails("broken", "http") end) c:fails("broken", "tcp")
			t:wait "5m" calls("repair", 1) t:expect("web", { A, B, C })`},
		{"only while the repair counts", hourlyCron, `repair { within = "10m" }`,
			`upon("repair", function() c:recovers() end) t:wait "15m" c:refuses() t:wait "30m" calls("repair", 1)`},
	})
}
