package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/status"
)

func (l *live) policyStatus() status.PolicyStatus {
	all, err := l.engine.Status(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return all.Policies[0]
}

func TestABlockedSwitchIsAProblem(t *testing.T) {
	src := pair(`policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = "blue" }`)
	withActivePolicy(t, src, func(l *live) {
		l.pass(5 * time.Second)
		green := strings.Replace(src, `"blue"`, `"green"`, 1)
		l.load(strings.Replace(green, `name = "b"`, `weight = 0`, 1))
		l.pass(5 * time.Second)
		l.expect("blocked", l.policyStatus().Services[0].Problem,
			"blue serves instead of green, which has 0 of the required 1 servers up with a weight above 0")
		l.load(green)
		l.pass(5 * time.Second)
		l.expect("switched", l.policyStatus().Services[0].Problem, "")
	})
}

func TestAFailureThatIsNotRecheckedSoonIsAProblem(t *testing.T) {
	for timing, want := range map[string]bool{
		`cron = "0 * * * *"`: true, `every = "1h"`: true, `every = "10s"`: false, `cron = "0 * * * *", fastinter = "10s"`: false,
	} {
		withActivePolicy(t, `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = check.lua { ask, fall = 1000, `+timing+` } }`, func(l *live) {
			l.pass(time.Minute)
			l.lua(`health["192.168.0.1:80"] = false`)
			l.pass(130 * time.Minute)
			if problem := l.policyStatus().Services[0].Problem; strings.Contains(problem, "told so") != want {
				l.Errorf("%s: problem %q", timing, problem)
			}
			l.lua(`health = {}`)
			l.pass(time.Hour)
			l.expect("recovered", l.policyStatus().Services[0].Problem, "")
		})
	}
}

func TestAFailedJobIsAProblemUntilItSucceeds(t *testing.T) {
	const src = `cron("CRON_TZ=UTC 0 * * * *", function() assert(health.repaired) end)`
	withActivePolicy(t, src, func(l *live) {
		failures := func() string { return fmt.Sprint(len(l.policyStatus().Failures)) }
		for range 2 {
			l.pass(61 * time.Minute)
			l.expect("after a run", failures(), "1")
			l.load(src)
			l.expect("after a reload", failures(), "1")
		}
		l.lua(`health.repaired = true`)
		l.pass(time.Hour)
		l.expect("after a success", failures(), "0")
	})
}

func TestTheLibraryRaisesAndClearsAProblem(t *testing.T) {
	const src = `heard, web = false, virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" } }
		on("problem", function(ev) heard = ev.name .. " " .. ev.server.name .. ": " .. ev.reason end)`
	withActivePolicy(t, src, func(l *live) {
		l.pass(time.Second)
		l.policy.rt.VM.Do(l.Context(), func(L *lua.LState) error {
			L.G.Global.RawSetString("problem", L.NewFunction(l.policy.rt.setProblem))
			return nil
		})
		open := func() string { return fmt.Sprint(len(l.policyStatus().Services[0].Open)) }
		l.lua(`problem("remedy-gave-up", web.servers[1], "3 runs in 1h")`)
		l.expect("raised", open(), "1")
		l.pass(15 * time.Second)
		l.expect("the event", l.lua(`return heard`), "remedy-gave-up a: a in web not repaired: 3 runs in 1h")
		l.lua(`problem("remedy-gave-up", web.servers[1], nil)`)
		l.expect("cleared", open(), "0")
		for code, want := range map[string]string{`problem("tired", nil, "x")`: "unknown name", `problem("remedy-gave-up", 7, "x")`: "want a real server"} {
			if got := l.lua(code); !strings.Contains(got, want) {
				l.Errorf("%s: got %q, want %q", code, got, want)
			}
		}
	})
}
