package policy_test

import (
	"fmt"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/policytest"
)

// A problem is a condition that needs an operator's attention. The status shows it for as long as it lasts.

// firstServiceProblem returns the text that the status shows for the problems of the policy's first virtual server.
func firstServiceProblem(l *policytest.Live) string {
	l.Helper()
	return l.PolicyStatus().Services[0].Problem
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
	policytest.WithActivePolicy(t, policy("blue", 1), func(l *policytest.Live) {
		l.Advance(5 * time.Second)

		l.Load(policy("green", 0))
		l.Advance(5 * time.Second)
		const want = "blue serves instead of green, which has 0 of the required 1 servers up with a weight above 0"
		l.Expect("the problem while green has weight 0", firstServiceProblem(l), want)

		l.Load(policy("green", 1))
		l.Advance(5 * time.Second)
		l.Expect("the problem after the switch", firstServiceProblem(l), "")
	})
}

func TestAFailedJobIsAProblemUntilItSucceeds(t *testing.T) {
	const policy = `repaired = false cron("CRON_TZ=UTC 0 * * * *", function() assert(repaired) end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		for range 2 {
			l.Advance(61 * time.Minute)
			l.ExpectCount("failures after a failed run", len(l.PolicyStatus().Failures), 1)

			l.Load(policy)
			l.ExpectCount("failures after a reload", len(l.PolicyStatus().Failures), 1)
		}

		l.RunLua(`repaired = true`)
		l.Advance(time.Hour)
		l.ExpectCount("failures after a successful run", len(l.PolicyStatus().Failures), 0)
	})
}

// withSetProblem runs f with a policy that has the global set_problem(name, server, evidence). Outside tests, only the
// built-in Lua library has that function. The global notified describes the last problem event.
func withSetProblem(t *testing.T, f func(l *policytest.Live)) {
	t.Helper()
	const policy = `
web = virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" } }
notified = false
on("problem", function(ev) notified = ev.name .. " " .. ev.server.name .. ": " .. ev.reason end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Second)
		err := l.Env().VM.Do(l.Context(), func(L *lua.LState) error {
			L.G.Global.RawSetString("set_problem", L.NewFunction(l.Policy.SetProblem))
			return nil
		})
		if err != nil {
			l.Fatal(err)
		}
		f(l)
	})
}

func TestTheLibraryRaisesAndClearsAProblem(t *testing.T) {
	withSetProblem(t, func(l *policytest.Live) {
		l.RunLua(`set_problem("remedy-gave-up", web.servers[1], "3 runs in 1h")`)
		l.ExpectCount("open problems", len(l.PolicyStatus().Services[0].Open), 1)

		l.Advance(15 * time.Second)
		l.ExpectLua("the event", `return notified`, "remedy-gave-up a: a in web not repaired: 3 runs in 1h")

		l.RunLua(`set_problem("remedy-gave-up", web.servers[1], nil)`)
		l.ExpectCount("open problems after clearing", len(l.PolicyStatus().Services[0].Open), 0)
	})
}

func TestTheLibraryCannotRaiseAnInvalidProblem(t *testing.T) {
	tests := map[string]string{
		`set_problem("tired", nil, "x")`:        "unknown name",
		`set_problem("remedy-gave-up", 7, "x")`: "want a real server",
	}
	withSetProblem(t, func(l *policytest.Live) {
		for call, want := range tests {
			l.ExpectIn(call, l.Lua(call), want)
		}
	})
}

func TestMetricsAtTheirLimitHaveAHint(t *testing.T) {
	policytest.WithActivePolicy(t, `limits { budget = "1s" } pods = metrics.gauge "pods"`, func(l *policytest.Live) {
		l.RunLua(`for i = 1, 1100 do assert(pods:set(1, { pod = i })) sleep(0) end`)
		l.ExpectIn("at the limit", l.PolicyStatus().Usage.MetricsHint, "limit of 1000 time series")
		l.RunLua(`pods:delete { pod = 1100 }`)
		l.Expect("below the limit", l.PolicyStatus().Usage.MetricsHint, "")
	})
}
