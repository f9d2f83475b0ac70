package language_test

import (
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/bind/host"
)

// strictLimits is the first line of a policy whose limits are easy to reach.
const strictLimits = `limits { budget = "20ms", memory = "32MB", tasks = 50, timers = 3, sockets = 2, processes = 1 }`

func TestTheTimerLimitCountsOnlyPendingTimers(t *testing.T) {
	const policy = strictLimits + `
local function nothing() end
first_error, second_error = false, false
every("1h", nothing)
on("start", function()
  local hourly = every("1h", nothing)
  after("1s", nothing)
  first_error = select(2, pcall(every, "1h", nothing))

  -- Cancelling a timer frees its slot.
  hourly:cancel()
  every("1h", nothing)

  -- The timer of after frees its slot when it has run.
  sleep("2s")
  every("1h", nothing)
  second_error = select(2, pcall(cron, "@hourly", nothing))
end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		const limitReached = "this policy has 3 timers, which is the limit; to raise it, set limits { timers = ... }"
		l.ExpectLua("the fourth timer", `return first_error`, "every: "+limitReached)
		l.ExpectLua("the fourth timer after two were replaced", `return second_error`, "cron: "+limitReached)
	})
}

// The start handler is itself a task, so it can spawn one task fewer than the limit.
func TestTheTaskLimitCountsOnlyLiveTasks(t *testing.T) {
	const policy = strictLimits + `
direct_error, nested_error, spawns_again = false, false, false
on("start", function()
  local tasks = {}
  for i = 1, 49 do tasks[i] = spawn(sleep, "1h") end
  direct_error = select(2, pcall(spawn, sleep, "1h"))
  nested_error = select(2, pcall(function() spawn(sleep, "1h") end))

  for _, task in ipairs(tasks) do
    task:cancel()
    wait(task)
  end
  spawns_again = pcall(spawn, function() end)
end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		const want = "spawn: too many Lua tasks at once: 50 are alive, which is the limit"
		l.ExpectLua("one task too many", `return direct_error`, want)
		l.ExpectLua("the same, called from a line of Lua", `return nested_error`, "policy.lua:7: "+want)
		l.ExpectLua("a task after the others have ended", `return spawns_again`, "true")
	})
}

func TestATaskThatExceedsTheBudgetFailsWhileItsCallerContinues(t *testing.T) {
	const policy = strictLimits + `
task_error = false
on("start", function()
  local task = spawn(function() while true do end end)
  task_error = select(2, wait(task))
end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		const want = "policy.lua:4: ran longer than its budget of 20ms without waiting (an endless loop?); " +
			"long work calls sleep(0) now and then, or has a larger budget in limits"
		l.ExpectLua("the task's error", `return task_error`, want)
	})
}

func TestProgramsAndRequestsAreLimited(t *testing.T) {
	const (
		noSockets = "this policy has 0 connections and requests, which is the limit; " +
			"to raise it, set limits { sockets = ... }"
		noPrograms = "this policy has 0 programs, which is the limit; to raise it, set limits { processes = ... }"
	)
	tests := map[string]string{
		`dns.lookup("localhost")`:      noSockets,
		`icmp.ping("127.0.0.1")`:       noSockets,
		`tls.inspect("127.0.0.1:1")`:   noSockets,
		`http.get("http://127.0.0.1")`: noSockets,
		`exec.run { "true" }`:          noPrograms,
	}
	bench := luatest.New(t)
	bench.Host.Limits.Processes.Most = 0
	bench.Host.Limits.Sockets.Most = 0

	for call, reason := range tests {
		got := bench.Must(t, "print("+call+")")

		// The third result is the cause. "local" says that the fault is not the remote server's.
		want := "nil\t" + reason + "\tlocal"
		if got != want {
			t.Errorf("%s: printed %q, want %q", call, got, want)
		}
	}
}

func TestExcessiveLoggingIsDroppedOrTruncated(t *testing.T) {
	const policy = `
on("start", function()
  for i = 1, 5000 do
    print("line " .. i)
    if i % 50 == 0 then sleep(0) end
  end
  sleep("10s")
  print(("long"):rep(1e5))
end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		log := l.Logged.String()
		l.ExpectLogged("line ", host.LogBurst)
		l.ExpectIn("log", log, "log lines dropped; this policy logs too much")
		l.ExpectIn("log", log, "lines=4000")
		repetitions := strings.Count(log, "long")
		if repetitions > host.MaxMessage {
			l.Errorf("the long line has %d repetitions, want at most %d", repetitions, host.MaxMessage)
		}
	})
}
