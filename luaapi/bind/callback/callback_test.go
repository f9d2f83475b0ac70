package callback_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/luatest"
	"luavs/luaapi/lua/vm"
)

func TestAnErrorIsReportedOnceAndShownUntilTheFunctionWorks(t *testing.T) {
	p := luatest.NewPolicy(t)
	var reported []string
	p.Env.Failed = func(_ problem.Name, what string, err error) { reported = append(reported, what+": "+err.Error()) }
	name := func() string { return "job" }
	for _, err := range []error{errors.New("a"), errors.New("a"), errors.New("b"), vm.ErrCanceled} {
		p.Env.LogResult(name, err)
	}
	if want := []string{"job: a", "job: b"}; !slices.Equal(reported, want) {
		t.Errorf("reported %q, want %q", reported, want)
	}
	if got, want := p.Failures(), []string{"job failed: b"}; !slices.Equal(got, want) {
		t.Errorf("the status shows %q, want %q", got, want)
	}
	p.Env.LogResult(name, nil)
	if got := p.Failures(); len(got) > 0 || !strings.Contains(p.Logged.String(), "recovered") {
		t.Errorf("after a success, the status shows %q, and the log has:\n%s", got, &p.Logged)
	}
}

func TestMisuseIsAMistakeWhileLoadingAndAnErrorLater(t *testing.T) {
	p := luatest.NewPolicy(t)
	p.Define(map[string]lua.LGFunction{"misuse": func(L *lua.LState) int {
		p.Env.ReportMisuse(L, "want %d", 1)
		return 0
	}})
	p.Must(t, `misuse()`)
	p.Activate()
	_, err := p.Run(t, t.Context(), `misuse()`)
	if err == nil || !strings.Contains(err.Error(), "want 1") || !slices.Equal(p.Mistakes, []string{"test.lua:1: want 1"}) {
		t.Errorf("got the error %v, and the mistakes %q", err, p.Mistakes)
	}
}

func TestPublishWorksOnlyUntilItsWatchFunctionHasEnded(t *testing.T) {
	p := luatest.NewPolicy(t)
	p.Must(t, `function watch(publish) publish() leaked = publish return nil, "gone" end`)
	calls := 0
	err := p.Env.CallWatch(t.Context(), p.VM.State().GetGlobal("watch").(*lua.LFunction), func(*lua.LState) int {
		calls++
		return 0
	})
	if err == nil || err.Error() != "gone" {
		t.Errorf("the watch ended with %v, want its reason", err)
	}
	_, err = p.Run(t, t.Context(), `leaked()`)
	if calls != 1 || err == nil || !strings.Contains(err.Error(), "has ended") {
		t.Errorf("publish ran %d times, and then gave %v", calls, err)
	}
}
