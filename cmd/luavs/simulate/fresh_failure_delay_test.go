package simulate

import "testing"

func TestAnotherCheckOrARestartHidesNoFailure(t *testing.T) {
	const (
		ttl     = `check.ttl { ttl = "1h" }`
		restart = ` t:wait "10s" t:restart() `
		handled = ` t:wait "75s" calls("repair", 1) calls("page", 1)`
	)
	combined := func(other string) string {
		return `check.combine { check.http {}, ` + other + `, function(r) return r[1].state == "up" end }`
	}
	runFreshStories(t, []freshStory{
		{"a saved report", ttl, repairAndPage, `c:reports "fail"` + restart + `t:wait "75s" calls("page", 1) calls("repair", 0)`},
		{"a combined check awaits a report", combined(ttl), repairAndPage, `c:reports "pass"` + restart + handled},
		{"a combined check recovers", combined(`check.tcp { every = "1h" }`), repairAndPage,
			`boot(c) c:fails("broken", "http")` + handled},
	})
}

func TestAnEarlyCheckAddsNoCallOfOnlyIf(t *testing.T) {
	runFreshStories(t, []freshStory{
		{"it limits the rate of repairs", hourlyCheck, `local last = 0
			repair { only_if = function()
			  if os.time() - last < 100 then return false end
			  last = os.time()
			  return true
			end }`, `t:wait "5m" calls("repair", 3)`},
		{"it is slow, and several servers are dead", `check.http { every = "1h", fall = 1 }`,
			`repair { only_if = function() sleep(20) return true end }`,
			`b:drain() b:refuses() b:resume() t:wait "85s" calls("repair", 1) t:wait "20s" calls("repair", 2)`},
		{"its consent expires", `check.http { every = "10m" }`,
			`local asked = 0 repair { only_if = function() asked = asked + 1 return asked == 3 end }`,
			`t:wait "63s" c:recovers() t:wait "20s" c:refuses() t:wait "15m" calls("repair", 0)`},
	})
}
