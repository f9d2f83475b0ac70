package runtime_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// spawn runs a Lua function concurrently as a task, and wait waits for the task's results.

func TestWaitReturnsHowATaskHasEnded(t *testing.T) {
	// The code of each test begins in line 2. The policy keeps its results as text, and the seconds that it took.
	const template = `local function test()
  %s
end
local function join(...)
  local words = {}
  for i = 1, select("#", ...) do words[i] = tostring((select(i, ...))) end
  return table.concat(words, " ")
end
results, seconds = "", 0
on("start", function()
  local began = os.time()
  results = join(test())
  seconds = os.time() - began
end)`
	tests := []struct {
		name, code, want string
		wantSeconds      int
	}{
		{
			name:        "the results of the function",
			code:        `return wait(spawn(function(a, b) sleep("1s") return a + b, "x" end, 1, 2))`,
			want:        "true 3 x",
			wantSeconds: 1,
		},
		{
			name: "no results",
			code: `return wait(spawn(function() end))`,
			want: "true",
		},
		{
			name: "a task that has already ended",
			code: `local task = spawn(function() return 7 end)
				sleep("5s")
				return wait(task, "1s")`,
			want:        "true 7",
			wantSeconds: 5,
		},
		{
			name: "an error",
			code: `return wait(spawn(function() error("oops") end))`,
			want: "false policy.lua:2: oops",
		},
		{
			name: "an error that is a table",
			code: `return wait(spawn(function() error({ message = "no" }) end))`,
			want: "false policy.lua:2: no",
		},
		{
			name:        "a timeout",
			code:        `return wait(spawn(function() sleep("1h") end), "5s")`,
			want:        "false spawn at policy.lua:2 did not finish in time",
			wantSeconds: 5,
		},
		{
			name: "cancelled by itself",
			code: `local task
				task = spawn(function() task:cancel() sleep("1s") end)
				return wait(task)`,
			want: "false spawn at policy.lua:3 was canceled",
		},
		{
			name: "cancelled by another task, despite pcall",
			code: `local task = spawn(function() while true do pcall(sleep, "1s") end end)
				sleep("3s")
				task:cancel()
				return wait(task)`,
			want:        "false spawn at policy.lua:2 was canceled",
			wantSeconds: 3,
		},
		{
			name: "the field done changes",
			code: `local task = spawn(sleep, "1s")
				local done_before = task.done
				wait(task)
				return done_before, task.done, tostring(task)`,
			want:        "false true spawn at policy.lua:2",
			wantSeconds: 1,
		},
		{
			name: "an argument that is not a task",
			code: `return pcall(wait, 5)`,
			want: "false wait: argument 1: want a task, got 5",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.code), func(l *policytest.Live) {
				l.Advance(time.Minute)

				l.ExpectLua("results", `return results`, tt.want)
				l.ExpectLua("seconds", `return seconds`, fmt.Sprint(tt.wantSeconds))
				l.ExpectLogged("level=ERROR", 0)
			})
		})
	}
}

func TestWaitRejectsATimeoutThatIsNotADuration(t *testing.T) {
	policytest.WithActivePolicy(t, "", func(l *policytest.Live) {
		l.Advance(time.Second)

		got := l.Lua(`return pcall(wait, spawn(function() end), "soon")`)

		const wantPrefix = "false wait: want a duration"
		if !strings.HasPrefix(got, wantPrefix) {
			l.Errorf("got %q, want it to begin with %q", got, wantPrefix)
		}
		l.ExpectLogged("level=ERROR", 0)
	})
}

// A reload first disconnects the old policy from the engine, and closes it a moment later. A task that wakes in between
// can do nothing more, which is not the policy's fault.
func TestATaskThatWakesDuringAReloadEndsWithoutAnError(t *testing.T) {
	const template = `
web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
task, reached_end = false, false
on("start", function()
  task = spawn(function()
    sleep("1m")
    %s
    reached_end = true
  end)
end)`
	for _, call := range []string{`sleep("1s")`, `web.servers[1].weight = 2`, `store.set("n", 1)`} {
		t.Run(call, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, call), func(l *policytest.Live) {
				l.Advance(time.Second)

				// Connecting to no engine is how the engine disconnects a policy.
				l.Env().Handle.Connect(nil)
				l.Advance(2 * time.Minute)

				l.ExpectLua("the task is done", `return task.done`, "true")
				l.ExpectLua("the task has reached its end", `return reached_end`, "false")
				l.ExpectLogged("level=ERROR", 0)
			})
		})
	}
}
