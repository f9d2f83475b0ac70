package luaapi

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
)

const evalPolicy = `count = 1 local hidden = 2
virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" { name = "a" }, real_server "192.168.0.2:80" }
on("down", function() count = count + hidden end)`

// eval returns what code prints, and then its results as JSON, or its error.
func (l *live) eval(ctx context.Context, code string) (text string) {
	l.Helper()
	result, err := l.engine.Eval(ctx, engine.EvalRequest{Code: code, By: "maria"}, func(line string) { text += line + "\n" })
	if err != nil {
		l.Fatal(err)
	}
	if result.Values == nil {
		return text + result.Error
	}
	values, err := json.Marshal(result.Values)
	if err != nil {
		l.Fatal(err)
	}
	return text + string(values)
}

func (l *live) expectIn(what, got, want string) {
	l.Helper()
	if !strings.Contains(got, want) {
		l.Errorf("%s: got %.2000q, want %q in it", what, got, want)
	}
}

func TestEval(t *testing.T) {
	withActivePolicy(t, evalPolicy, func(l *live) {
		l.pass(time.Second)
		for _, step := range [][2]string{
			{`count + 1, nil, "a" .. "b"`, `[2,null,"ab"]`},
			{`#services.web.servers`, `[2]`},
			{`count = 5 mine = 6 return _G.count, mine, rawget(_G, "mine")`, `[5,6,null]`},
			{`mine`, `[6]`},
			{`store.set("secret", { 1 }) sleep "1h" return store.get "secret"`, `[[1]]`},
			{`print({ a = 1 }, services.web:up())`, "{\"a\":1}\t{real_server "},
			{`services.web:find "a"`, `"state":"up"`},
			{`{ services.web, 0/0, "\255", json.null, json.array {}, {}, { 1, x = 2 } }`, `[["virtual_server tcp 10.0.0.1:80","NaN","\\xff",null,[],{},{"1":1,"x":2}]]`},
			{`local t = {} t.t = t return t`, `[{"t":"..."}]`},
			{`_G`, `"count":5`},
			{`for i = 1, 20 do print(("x"):rep(500000)) end return 1`, `[1]`},
			{`hidden`, `eval:1: undefined name "hidden"`},
			{`services.wbe`, `did you mean "web"`},
			{`http = 1`, `"http" is a built-in name`},
			{`#1 +`, `eval:1:`},
			{`assert(false, 503)`, `eval:1: 503`},
			{`assert(env.get "HOME")`, `--allow-env`},
			{`while true do pcall(function() end) end`, `ran longer than its budget`},
			{`count`, `[5]`},
			{`#services.web:up(1)`, "eval:1: ignoring an argument: up: takes no arguments\n[2]"},
			{`print "a" for i = 1, 2 do services.web:up(i) end print "b"`, "a\neval:1: ignoring an argument: up: takes no arguments\nb"},
		} {
			l.expectIn(step[0], l.eval(l.Context(), step[0]), step[1])
		}
		l.expect("problems", fmt.Sprint(l.policy.Config().Failures()), "[]")
		l.expectIn("history", l.entries(journal.Eval), "policy.lua ran code from luavs eval, by maria")
		if history := fmt.Sprint(l.engine.Journal().Find(journal.Query{}), l.logged); strings.Contains(history, "secret") {
			t.Errorf("the code is in the history or the log: %s", history)
		}
	})
}

func TestEvalHasTheModulesThatThePolicyDoesNotUse(t *testing.T) {
	console := load(t, "p.lua", `every("1h", function() end)`, Options{}).Config().Console
	const code = `math.floor(1.5), table.concat { 1, 2 }, coroutine.wrap(os.date)("!%Y", 0), json.encode(true), type(check.tcp), type(prometheus.query)`
	values, err := console.Eval(t.Context(), code, "", nil)
	if got, _ := json.Marshal(values); err != nil || string(got) != `[1,"12","1970","true","function","function"]` {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestEvalEndsWithItsCallerOrItsPolicy(t *testing.T) {
	withActivePolicy(t, evalPolicy, func(l *live) {
		ctx, cancel := context.WithTimeout(l.Context(), time.Minute)
		defer cancel()
		l.expectIn("caller", l.eval(ctx, `while true do pcall(sleep, 1) end`), "canceled")
		l.expect("work", l.work(), "")
		ended := make(chan string)
		go func() { ended <- l.eval(l.Context(), `sleep "1h"`) }()
		l.pass(time.Second)
		l.expect("work", l.work(), "eval eval, by maria, waiting at eval:1 for 1s")
		l.load(evalPolicy)
		l.expect("reload", <-ended, "cancelled: the policy was reloaded or stopped")
	})
}

func TestABareResumeInEvalEndsTheDrainOfAnOperator(t *testing.T) {
	withActivePolicy(t, evalPolicy, func(l *live) {
		l.order(engine.Order{Do: engine.DoDrain, Server: "a", By: "maria"})

		l.eval(l.Context(), `services.web:find("a"):resume()`)

		l.expect("owners", l.eval(l.Context(), `services.web:find("a").owners`), `[{}]`)
	})
}

func TestCompletion(t *testing.T) {
	withActivePolicy(t, evalPolicy, func(l *live) {
		l.eval(l.Context(), `counted = services.web:find "a"`)
		for path, want := range map[string]string{
			"cou": "count counted", "serv": "services", "win": "window", "services.": "web", "store.s": "set set_by",
			"services.web:d": "decide down", "services.web.se": "servers settled", "counted.service.na": "name", "nothing.x.": "", "count.": "",
		} {
			names, err := l.engine.Complete(l.Context(), engine.EvalRequest{Code: path})
			l.expect(path, fmt.Sprint(strings.Join(names, " "), err), want+"<nil>")
		}
	})
}

func TestTheSizeLimitOfEvalAppliesToAllResultsTogether(t *testing.T) {
	p := load(t, "policy.lua", `on("start", print) limits { budget = "1s" }`, Options{})
	for _, item := range []string{"text", "{ text }"} {
		code := `local text, all = ("x"):rep(2^20), {} for i = 1, 20 do all[i] = ` + item + ` end return unpack(all)`
		values, err := p.Config().Console.Eval(t.Context(), code, "root", func(string) {})
		if err != nil || len(values) != 5 || values[4] != "..." {
			t.Errorf("%s: got %d results and %v, want 4 and a mark for the rest", item, len(values), err)
		}
	}
}

func TestEvalCallsAFunctionThatThePolicyDoesNotUse(t *testing.T) {
	p := load(t, "policy.lua", `on("start", print) function report() return 7 end`, Options{})
	values, err := p.Config().Console.Eval(t.Context(), "assert(report() == 7)", "root", func(string) {})
	if err != nil {
		t.Errorf("got %v, %v", values, err)
	}
	if hints := p.Hints(); len(hints) != 1 || !strings.Contains(hints[0], `"report"; remove it unless it is meant for luavs eval`) {
		t.Errorf("got the hints %q", hints)
	}
}
