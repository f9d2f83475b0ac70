package language_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// The console runs the Lua code of the command "luavs eval" inside a running policy.

// evalPolicy has a global variable, which the console can see, and a local one, which it cannot.
const evalPolicy = `
	count = 1
	local hidden = 2
	virtual_server "10.0.0.1:80" {
		name = "web",
		real_server "192.168.0.1:80" { name = "a" },
		real_server "192.168.0.2:80",
	}
	on("down", function() count = count + hidden end)`

// eval runs code in the console as the operator "maria". It returns the lines that the code prints, followed by its
// results as a JSON array or by its error.
func eval(l *policytest.Live, ctx context.Context, code string) string {
	l.Helper()
	var printed strings.Builder
	printLine := func(line string) { fmt.Fprintln(&printed, line) }

	result, err := l.Engine.Eval(ctx, request.Eval{Code: code, By: "maria"}, printLine)
	if err != nil {
		l.Fatal(err)
	}
	if result.Values == nil {
		return printed.String() + result.Error
	}

	values, err := json.Marshal(result.Values)
	if err != nil {
		l.Fatal(err)
	}
	return printed.String() + string(values)
}

// An evalStep is code for the console, and a part of what eval must return for it.
type evalStep struct{ code, want string }

// runEvalSteps runs the steps in order, in the console of evalPolicy. Whatever they do, the policy must not get the
// blame for it.
func runEvalSteps(t *testing.T, steps []evalStep) {
	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		l.Advance(time.Second)

		for _, step := range steps {
			l.ExpectIn(step.code, eval(l, l.Context(), step.code), step.want)
		}

		if failures := problem.FailuresOf(l.Policy.Config().Problems()); len(failures) > 0 {
			l.Errorf("the policy has the failures %q, want none", failures)
		}
	})
}

func TestEvalReplacesOnlyThePolicysOwnValueOfABuiltInName(t *testing.T) {
	policytest.WithActivePolicy(t, `window = 60`, func(l *policytest.Live) {
		eval(l, l.Context(), "window, must = 1, 2")

		l.ExpectLua("the policy's globals", `return window .. " " .. type(must)`, "1 function")
	})
}

func TestEvalReturnsValuesAsJSON(t *testing.T) {
	runEvalSteps(t, []evalStep{
		{`count + 1, nil, "a" .. "b"`, `[2,null,"ab"]`},
		{`#services.web.servers`, `[2]`},
		{`services.web:find "a"`, `"state":"up"`},
		{`local t = {} t.t = t return t`, `[{"t":"..."}]`},
		{
			code: `{ services.web, 0/0, "\255", json.null, json.array {}, {}, { 1, x = 2 } }`,
			want: `[["virtual_server tcp 10.0.0.1:80","NaN","\\xff",null,[],{},{"1":1,"x":2}]]`,
		},
	})
}

func TestEvalPrintsTablesAndSurvivesLargeOutput(t *testing.T) {
	runEvalSteps(t, []evalStep{
		{`print({ a = 1 }, services.web:up())`, "{\"a\":1}\t{real_server "},
		// Without the waits, the loop can exceed the CPU budget under the race detector.
		{`for i = 1, 20 do print(("x"):rep(500000)) sleep(0) end return 1`, `[1]`},
	})
}

// An assignment changes a global variable of the policy if it has one of that name. Any other name becomes a variable
// of the console, which later commands can use.
func TestEvalSharesTheGlobalsOfThePolicyButNotItsOwn(t *testing.T) {
	runEvalSteps(t, []evalStep{
		{`count = 5 mine = 6 return _G.count, mine, rawget(_G, "mine")`, `[5,6,null]`},
		{`mine`, `[6]`},
		{`_G`, `"count":5`},
	})
}

func TestEvalReportsErrorsAndRemainsUsable(t *testing.T) {
	runEvalSteps(t, []evalStep{
		{`count = 5 return count`, `[5]`},
		{`hidden`, `eval:1: undefined name "hidden"`},
		{`services.wbe`, `did you mean "web"`},
		{`http = 1`, `"http" is a built-in name`},
		{`#1 +`, `eval:1:`},
		{`assert(false, 503)`, `eval:1: 503`},
		{`assert(env.get "HOME")`, `--allow-env`},
		{`while true do pcall(function() end) end`, `ran longer than its budget`},
		{`count`, `[5]`},
	})
}

func TestEvalWarnsAboutAnIgnoredArgumentOncePerCommand(t *testing.T) {
	const warning = "eval:1: ignoring an argument: up: takes no arguments\n"
	runEvalSteps(t, []evalStep{
		{`#services.web:up(1)`, warning + "[2]"},
		{`print "a" for i = 1, 2 do services.web:up(i) end print "b"`, "a\n" + warning + "b"},
	})
}

// The code of a command may contain secrets, so only the fact that it ran is recorded.
func TestEvalIsRecordedWithoutItsCode(t *testing.T) {
	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		l.Advance(time.Second)

		got := eval(l, l.Context(), `store.set("secret", { 1 }) sleep "1h" return store.get "secret"`)

		l.Expect("result", got, `[[1]]`)
		l.ExpectIn("event history", l.DescribeEntries(history.Eval), "policy.lua ran code from luavs eval, by maria")
		l.ExpectNotIn("event history", fmt.Sprint(l.Engine.History().Find(history.Query{})), "secret")
		l.ExpectNotIn("log", l.Logged.String(), "secret")
	})
}

// A policy gets only the modules that its source names, but an operator may need any of them.
func TestEvalHasTheModulesThatThePolicyDoesNotUse(t *testing.T) {
	const code = `math.floor(1.5), table.concat { 1, 2 }, coroutine.wrap(os.date)("!%Y", 0), json.encode(true),
		type(check.tcp), type(prometheus.query)`
	console := policytest.Load(t, "policy.lua", `every("1h", function() end)`, policy.Options{}).Config().Console

	values, err := console.Eval(t.Context(), code, "root", func(string) {})
	if err != nil {
		t.Fatal(err)
	}

	got, err := json.Marshal(values)
	if err != nil {
		t.Fatal(err)
	}
	if want := `[1,"12","1970","true","function","function"]`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestEvalIsCancelledWithItsCaller(t *testing.T) {
	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		ctx, cancel := context.WithTimeout(l.Context(), time.Minute)
		defer cancel()

		got := eval(l, ctx, `while true do pcall(sleep, 1) end`)

		l.ExpectIn("result", got, "canceled")
		l.Expect("work that is still running", l.DescribeWork(), "")
	})
}

func TestEvalIsCancelledByAReload(t *testing.T) {
	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		result := make(chan string)
		go func() { result <- eval(l, l.Context(), `sleep "1h"`) }()
		l.Advance(time.Second)
		l.Expect("work before the reload", l.DescribeWork(), "eval eval, by maria, waiting at eval:1 for 1s")

		l.Load(evalPolicy)

		l.Expect("result", <-result, "cancelled: the policy was reloaded or stopped")
	})
}

// The policy's own code cannot end an operator's drain with a plain resume. Code in the console can, because it is
// an operator who runs it.
func TestAPlainResumeInEvalEndsTheDrainOfAnOperator(t *testing.T) {
	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		l.Submit(request.Command{Do: request.DoDrain, Server: "a"}.From("maria"))

		eval(l, l.Context(), `services.web:find("a"):resume()`)

		l.Expect("owners of a drain", eval(l, l.Context(), `services.web:find("a").owners`), `[{}]`)
	})
}

func TestTheConsoleCompletesVariablesFieldsAndMethods(t *testing.T) {
	tests := []struct{ typed, want string }{
		{"cou", "count counted"},
		{"serv", "services"},
		{"win", "window"},
		{"services.", "web"},
		{"store.s", "set set_by"},
		{"services.web:d", "decide down"},
		{"services.web.se", "servers settled"},
		{"counted.service.na", "name"},
		{"nothing.x.", ""},
		{"count.", ""},
	}

	policytest.WithActivePolicy(t, evalPolicy, func(l *policytest.Live) {
		eval(l, l.Context(), `counted = services.web:find "a"`)

		for _, tt := range tests {
			names, err := l.Engine.Complete(l.Context(), request.Eval{Code: tt.typed})

			if err != nil {
				l.Errorf("%s: %v", tt.typed, err)
			}
			l.Expect(tt.typed, strings.Join(names, " "), tt.want)
		}
	})
}

// The code returns 20 results of 1 MiB each. Four of them fit in the limit, and "..." takes the place of the others.
func TestTheSizeLimitOfEvalAppliesToAllResultsTogether(t *testing.T) {
	const codeFormat = `
		local text, results = ("x"):rep(2^20), {}
		for i = 1, 20 do results[i] = %s end
		return unpack(results)`
	const fitting = 4
	policy := policytest.Load(t, "policy.lua", `on("start", print) limits { budget = "1s" }`, policy.Options{})
	console := policy.Config().Console

	for _, result := range []string{"text", "{ text }"} {
		values, err := console.Eval(t.Context(), fmt.Sprintf(codeFormat, result), "root", func(string) {})

		if err != nil {
			t.Fatalf("%s: %v", result, err)
		}
		if len(values) != fitting+1 {
			t.Fatalf("%s: got %d values, want %d", result, len(values), fitting+1)
		}
		if last := values[fitting]; last != "..." {
			t.Errorf(`%s: got the last value %.100v, want "..."`, result, last)
		}
	}
}

// A function that the policy never calls may be meant for the console, so it gets only a hint.
func TestEvalCallsAFunctionThatThePolicyDoesNotUse(t *testing.T) {
	policy := policytest.Load(t, "policy.lua", `on("start", print) function report() return 7 end`, policy.Options{})

	_, err := policy.Config().Console.Eval(t.Context(), "assert(report() == 7)", "root", func(string) {})

	if err != nil {
		t.Errorf("got the error %v, want none", err)
	}
	if hints := policy.Hints(); len(hints) != 1 {
		t.Errorf("got the hints %q, want one", hints)
	}
	policytest.ExpectHint(t, policy, `"report"; remove it unless it is meant for luavs eval`)
}
