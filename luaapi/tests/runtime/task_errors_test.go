package runtime_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
)

// The error of a task stays for as long as that task fails in each round, whatever its siblings do.
func TestASuccessDoesNotHideTheFailureOfASibling(t *testing.T) {
	const policy = `broken = true
		local function bad(delay) return function() sleep(delay) assert(not broken, "refused") end end
		local function good(delay) return function() sleep(delay) end end
		local function task(f) spawn(f) end
		local function timer(f) after(1, f) end
		local function job(f) every(10, f) end
		local function loop(f) on("start", function() while true do f() sleep(10) end end) end
		local start = %s
		%s(function() %s end)`
	for _, c := range []struct{ name, caller, round string }{
		{"the failure comes first", "job", "start(bad(1)) start(good(2))"},
		{"the failure comes last", "job", "start(bad(2)) start(good(1))"},
		{"the sibling starts after the failure", "job", "start(bad(1)) sleep(3) start(good(1))"},
		{"the rounds overlap", "job", "start(bad(1)) start(good(15))"},
		{"an endless loop", "loop", "start(good(1)) start(bad(2)) start(good(3))"},
	} {
		for _, start := range []string{"task", "timer"} {
			t.Run(c.name+"/"+start, func(t *testing.T) {
				policytest.WithActivePolicy(t, fmt.Sprintf(policy, start, c.caller, c.round), func(l *policytest.Live) {
					l.Advance(time.Minute)
					l.ExpectCount("errors while one fails", len(l.Env().Errors.Problems()), 1)
					l.ExpectLogged("recovered", 0)

					l.RunLua("broken = false")
					l.Advance(time.Minute)
					l.ExpectCount("errors after the repair", len(l.Env().Errors.Problems()), 0)
				})
			})
		}
	}
}

func TestATaskReportsItsErrorIfItsWaiterHasTimedOut(t *testing.T) {
	const policy = `every("1m", { timeout = "1s" }, function() wait(spawn(function() sleep "5s" error "too late" end)) end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(2 * time.Minute)
		l.ExpectIn("problems", l.ProblemsNamed(problem.FunctionFailed), "too late")
	})
}
