package runtime_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

func TestScheduledFunctionsRunWhenTheyAreDue(t *testing.T) {
	const counter = `
n = 0
local function tick() n = n + 1 end
`
	tests := []struct {
		name, code string
		// want is the value of n after one minute.
		want string
	}{
		{"every", `every("10s", tick)`, "6"},
		{"every with a fraction of a second", `every(0.5, tick)`, "120"},
		{"cron with seconds", `cron("*/20 * * * * *", tick)`, "3"},
		{"after runs once", `after("5s", tick)`, "1"},
		{"every in a handler", `on("start", function() every("10s", tick) end)`, "6"},
		{"after in a handler", `on("start", function() after("10s", tick) end)`, "1"},
		{"after without a delay", `on("start", function() after(0, tick) end)`, "1"},
		{"runs do not overlap", `every("10s", function() tick() sleep("25s") end)`, "2"},
		{"cancelled before the policy is active", `local job = every("10s", tick) job:cancel()`, "0"},
		{
			name: "cancelled by itself",
			code: `local job
				job = every("1s", function()
				  tick()
				  if n == 2 then job:cancel() end
				end)`,
			want: "2",
		},
		{
			name: "cancelled by a handler",
			code: `on("start", function()
				  local job = every("1s", tick)
				  sleep("5s")
				  job:cancel()
				end)`,
			want: "5",
		},
		{
			name: "spawn passes its arguments, and its caller continues",
			code: `on("start", function()
				  spawn(function(amount) sleep("1s") n = n + amount end, 7)
				  tick()
				end)`,
			want: "8",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, counter+tt.code, func(l *policytest.Live) {
				l.Advance(time.Minute)

				l.ExpectLua("the counter", `return n`, tt.want)
				l.ExpectLogged("level=ERROR", 0)
			})
		})
	}
}

func TestTheErrorOfAJobNamesWhereItFailedAndWhereItWasStarted(t *testing.T) {
	const policy = `
every("10s", function()
  error("oops")
end)
on("start", function() spawn(function() error("in spawn") end) end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(15 * time.Second)

		log := l.Logged.String()
		l.ExpectIn("log", log, "policy.lua:3: oops")
		l.ExpectIn("log", log, "every 10s at policy.lua:2")
		l.ExpectIn("log", log, "policy.lua:5: in spawn")
		l.ExpectIn("log", log, "spawn at policy.lua:5")
	})
}

// If each reload restarted the interval, an hourly job would never run with a reload every half hour.
func TestAReloadDoesNotPostponeAJob(t *testing.T) {
	const policy = `every("10m", function() print("ran") end)`
	const runs = 4
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		for range 2 * runs {
			l.Advance(5 * time.Minute)
			l.Load(policy)
		}

		l.ExpectLogged("ran", runs)
	})
}
