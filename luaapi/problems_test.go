package luaapi

import (
	"fmt"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"
)

// A problem is a condition that needs an operator's attention. The status shows it for as long as it lasts.

// firstServiceProblem returns the text that the status shows for the problems of the policy's first virtual server.
func (l *live) firstServiceProblem() string {
	l.Helper()
	return l.policyStatus().Services[0].Problem
}

func TestABlockedBlueGreenSwitchIsAProblem(t *testing.T) {
	policy := func(active string, greenWeight int) string {
		return fmt.Sprintf(`
virtual_server "10.0.0.1:80" {
  check = asked,
  policy = policy.blue_green { blue = { "192.168.0.1:80" }, green = { "192.168.0.2:80" }, active = %q },
  real_server "192.168.0.1:80",
  real_server "192.168.0.2:80" { weight = %d },
}`, active, greenWeight)
	}
	withActivePolicy(t, policy("blue", 1), func(l *live) {
		l.advance(5 * time.Second)

		l.load(policy("green", 0))
		l.advance(5 * time.Second)
		const want = "blue serves instead of green, which has 0 of the required 1 servers up with a weight above 0"
		l.expect("the problem while green has weight 0", l.firstServiceProblem(), want)

		l.load(policy("green", 1))
		l.advance(5 * time.Second)
		l.expect("the problem after the switch", l.firstServiceProblem(), "")
	})
}

func TestAFailedJobIsAProblemUntilItSucceeds(t *testing.T) {
	const policy = `repaired = false cron("CRON_TZ=UTC 0 * * * *", function() assert(repaired) end)`
	withActivePolicy(t, policy, func(l *live) {
		for range 2 {
			l.advance(61 * time.Minute)
			l.expectCount("failures after a failed run", len(l.policyStatus().Failures), 1)

			l.load(policy)
			l.expectCount("failures after a reload", len(l.policyStatus().Failures), 1)
		}

		l.run(`repaired = true`)
		l.advance(time.Hour)
		l.expectCount("failures after a successful run", len(l.policyStatus().Failures), 0)
	})
}

// withSetProblem runs f with a policy that has the global set_problem(name, server, evidence). Outside tests, only the
// built-in Lua library has that function. The global notified describes the last problem event.
func withSetProblem(t *testing.T, f func(l *live)) {
	t.Helper()
	const policy = `
web = virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" } }
notified = false
on("problem", function(ev) notified = ev.name .. " " .. ev.server.name .. ": " .. ev.reason end)`
	withActivePolicy(t, policy, func(l *live) {
		l.advance(time.Second)
		err := l.policy.rt.VM.Do(l.Context(), func(L *lua.LState) error {
			L.G.Global.RawSetString("set_problem", L.NewFunction(l.policy.rt.setProblem))
			return nil
		})
		if err != nil {
			l.Fatal(err)
		}
		f(l)
	})
}

func TestTheLibraryRaisesAndClearsAProblem(t *testing.T) {
	withSetProblem(t, func(l *live) {
		l.run(`set_problem("remedy-gave-up", web.servers[1], "3 runs in 1h")`)
		l.expectCount("open problems", len(l.policyStatus().Services[0].Open), 1)

		l.advance(15 * time.Second)
		l.expectLua("the event", `return notified`, "remedy-gave-up a: a in web not repaired: 3 runs in 1h")

		l.run(`set_problem("remedy-gave-up", web.servers[1], nil)`)
		l.expectCount("open problems after clearing", len(l.policyStatus().Services[0].Open), 0)
	})
}

func TestTheLibraryCannotRaiseAnInvalidProblem(t *testing.T) {
	tests := map[string]string{
		`set_problem("tired", nil, "x")`:        "unknown name",
		`set_problem("remedy-gave-up", 7, "x")`: "want a real server",
	}
	withSetProblem(t, func(l *live) {
		for call, want := range tests {
			l.expectIn(call, l.lua(call), want)
		}
	})
}
