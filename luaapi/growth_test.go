//go:build !race || extended

package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
)

// The tests in this file fill what a policy can make grow, to find its limit.

func TestTagsOfFormerServersAreDropped(t *testing.T) {
	withActivePolicy(t, `n = 0 `+listing(`policy = policy.canary { share = "10%" },`, `"192.168.0.1"`), func(l *live) {
		l.serve(``, "1*1")
		l.lua(`web.servers[1].tags.own = 7`)
		for range 8 {
			l.expect("listed", l.lua(`n = n + 1; for i = 2, 250 do listed[i] = "192.168." .. n .. "." .. i end`), "")
			l.pass(1500 * time.Millisecond)
		}
		l.expect("of a server that stays", l.lua(`return web.servers[1].tags.own`), "7")
		for _, tags := range l.policy.rt.tags {
			if n := len(tags.servers); n > minTagSweep {
				l.Errorf("%d tables for 250 servers", n)
			}
		}
	})
}

func TestErrorsOfSpawnNameTheCaller(t *testing.T) {
	withActivePolicy(t, `
n, said = 0, ""
on("start", function()
  local ok, err = pcall(function() while true do spawn(sleep, "1m") n = n + 1 if n % 50 == 0 then sleep(0.001) end end end)
  said = err
end)`, func(l *live) {
		l.pass(10 * time.Second)
		l.expect("how many", l.lua(`return n`), "19999")
		l.expect("the error", l.lua(`return said`), "policy.lua:4: spawn: too many Lua tasks at once: 20000 are alive, which is the limit")
	})
}

func TestWaitingEventsAreLimited(t *testing.T) {
	withActivePolicy(t, `
count = 0
on("change", function() sleep("1m") count = count + 1 end)
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`, func(l *live) {
		l.pass(time.Second)
		service, err := l.policy.rt.Handle.View(l.policy.Config().Services[0].Spec.ServiceKey)
		if err != nil {
			t.Fatal(err)
		}
		for range maxWaiting + 10 {
			l.policy.events.Observe(engine.Event{Kind: engine.EventChange, Service: service})
		}
		l.pass((maxWaiting + 20) * time.Minute)
		if n := strings.Count(l.logged.String(), "event dropped"); n == 0 {
			t.Errorf("nothing about lost events in the log")
		}
		l.expect("handled", l.lua(`return count`), fmt.Sprint(maxWaiting+1))
	})
}
