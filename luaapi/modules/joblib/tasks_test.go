package joblib

import (
	"testing"
	"testing/synctest"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/luatest"
)

func TestWaitReturnsHowATaskEnded(t *testing.T) {
	for code, want := range map[string]string{
		`print(wait(spawn(function(n) return n + 1, "b" end, 1)))`: "true\t2\tb",
		`print(wait(spawn(function() error("oops") end)))`:         "false\ttest.lua:1: oops",
		`print(wait(spawn(sleep, "1m"), "1s"))`:                    "false\tspawn at test.lua:1 did not finish in time",
		`local t = spawn(sleep, "1m") t:cancel() print(wait(t))`:   "false\tspawn at test.lua:1 was canceled",
	} {
		synctest.Test(t, func(t *testing.T) {
			p := luatest.NewPolicy(t)
			tasks := NewTasks(p.Env)
			p.Define(map[string]lua.LGFunction{"spawn": tasks.Spawn, "wait": tasks.Wait, "sleep": tasks.Sleep})
			p.Activate()
			if got := p.Must(t, code); got != want {
				t.Errorf("%s: got %q, want %q", code, got, want)
			}
			if err := tasks.Await(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}
