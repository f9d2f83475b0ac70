package simulate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/config"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
	"luavs/luaapi/simulate/faults"
)

// A test is the argument t of a test function.
type test struct {
	*daemon
	dir     string // of the test file
	policy  string // path of the one that was loaded last
	detail  string // of the error that ends the test
	story   context.Context
	objects object.Class[simulated]

	trackObjects object.Class[simulatedTrack]
	mockObjects  object.Class[mock]

	unstored []storeWrite // made before the first t:load, which decides whose store they are for
	labels   expectedLabels
	served   map[place]bool // the servers that were in rotation at the end of a t:wait

	serverSteps []serverStep

	recorder *recorder // nil unless a search for faults collects the test's mocks
}

// testMethods returns the methods of t.
func testMethods() map[string]func(*lua.LState, *test) int {
	return map[string]func(*lua.LState, *test) int{
		"clock": setClock, "load": loadPolicy, "reload": reloadPolicy, "edit": editPolicy, "restart": restart, "reboot": reboot, "wait": wait,
		"close": closeService, "reopen": reopenService,
		"add": addServer, "server": findServer, "track": findTrack, "answer": addRule, "source": setList, "file": setFile, "env": setVariable, "store": setStored,
		"follow": setFollowed, "ipvsadm": runIpvsadm, "kernel_rejects": setRejects, "stored": readStored, "run": runJob,
		"expect_problem": expectProblem, "expect_no_problem": expectNoProblem, "expect_metric": expectMetric,
		"expect": expectServers, "never_empty": neverEmpty, "expect_called": expectCalled, "expect_logged": expectLogged, "expect_error": expectError,
		"assume_success": assumeSuccess, "allow_raised_errors": allowRaisedErrors, "expect_restored": expectRestored, "has_served": hasServed,
	}
}

// start sets the clock to a Monday at midnight, unless the test has set it.
func (t *test) start() {
	if t.began.IsZero() {
		t.begin(time.Date(2026, time.January, 5, 0, 0, 0, 0, time.UTC))
	}
}

// do runs a step that may let time pass. Meanwhile, functions of the test can answer calls.
func (t *test) do(L *lua.LState, what string, step func() error) int {
	if vm.Context(L) != t.story {
		L.RaiseError(`%s: only the test function itself can do this; an answer takes time with after = "5s"`, what)
	}
	var err error
	vm.Wait(L, func(context.Context) {
		t.start()
		err = step()
	})
	if mistakes, ok := errors.AsType[*policy.LoadErrors](err); ok {
		t.detail, err = mistakes.Excerpts(), errors.New("the policy has errors")
	}
	return raise(L, what, err)
}

func raise(L *lua.LState, what string, err error) int {
	if err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	return 0
}

func argDuration(L *lua.LState, what string) time.Duration {
	d, err := args.Duration(L.Get(2))
	raise(L, what, err)
	return d
}

// ParseTime parses a time such as "2026-06-07 03:59", from the year 2000 to 2199.
func ParseTime(text string, zone *time.Location) (time.Time, error) {
	for _, layout := range []string{time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.ParseInLocation(layout, text, zone); err == nil && at.UTC().Year() >= 2000 && at.Year() < 2200 {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf(`want a time such as "2026-06-07 03:59", got %q`, text)
}

func setClock(L *lua.LState, t *test) int {
	const what = "t:clock"
	if !t.began.IsZero() {
		L.RaiseError("%s: set the clock first in a test; later, t:wait lets time pass", what)
	}
	zone, err := time.LoadLocation(object.TextOr(L, 3, what, "UTC"))
	raise(L, what, err)
	at, err := ParseTime(object.ArgText(L, 2, what), zone)
	raise(L, what, err)
	t.begin(at)
	return 0
}

func (t *test) argPath(L *lua.LState, what string) string {
	path := object.ArgText(L, 2, what)
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(t.dir, path)
}

func loadPolicy(L *lua.LState, t *test) int {
	t.policy = t.argPath(L, "t:load")
	text, err := readText(t.policy)
	raise(L, "t:load", err)
	raise(L, "t:store", t.flushStore())
	t.apply(L, "t:load", text)
	t.recorder.noteData(t.daemon, t.policy)
	return 0
}

func reloadPolicy(L *lua.LState, t *test) int {
	text := t.texts[t.policy]
	if L.Get(2) != lua.LNil {
		var err error
		text, err = readText(t.argPath(L, "t:reload"))
		raise(L, "t:reload", err)
	}
	return t.apply(L, "t:reload", text)
}

func editPolicy(L *lua.LState, t *test) int {
	old, next := []byte(object.ArgText(L, 2, "t:edit")), []byte(object.ArgText(L, 3, "t:edit"))
	if n := bytes.Count(t.texts[t.policy], old); n != 1 && t.policy != "" {
		L.RaiseError("t:edit: the policy has %q %d times, want once", old, n)
	}
	return t.apply(L, "t:edit", bytes.Replace(t.texts[t.policy], old, next, 1))
}

var errNoPolicy = errors.New(`load a policy first: t:load "web.lua"`)

func (t *test) apply(L *lua.LState, what string, text []byte) int {
	return t.do(L, what, func() error {
		if t.policy == "" {
			return errNoPolicy
		}
		t.texts[t.policy] = text
		return t.loadAs(config.EmptiedOnRequest, t.policy)
	})
}

func restart(L *lua.LState, t *test) int {
	return t.startAgain(L, "t:restart", func() {
		t.add("test: LuaVS restarts")
		t.shutDown()
	})
}

func reboot(L *lua.LState, t *test) int {
	return t.startAgain(L, "t:reboot", func() {
		t.add("test: LuaVS restarts with an empty table")
		t.shutDown()
		t.kernel.Flush() // Memory does not fail.
	})
}

// startAgain stops the daemon in the given way, and starts it after the pause that the call may have as its argument.
func (t *test) startAgain(L *lua.LState, what string, stop func()) int {
	var pause time.Duration
	if L.Get(2) != lua.LNil {
		pause = argDuration(L, what)
	}
	return t.do(L, what, func() error {
		stop()
		pass(pause)
		return t.load(t.paths()...)
	})
}

func wait(L *lua.LState, t *test) int {
	d := argDuration(L, "t:wait")
	return t.do(L, "t:wait", func() error {
		if t.observer != nil {
			t.observer.watch(t, d)
		} else {
			pass(d)
		}
		t.noteServed()
		return nil
	})
}

func setVariable(L *lua.LState, t *test) int {
	name, value := object.ArgText(L, 2, "t:env"), object.ArgText(L, 3, "t:env")
	t.locked(func() { t.env[name] = value })
	t.recorder.note(faults.Variable, name, lua.LString(value))
	return 0
}

func runIpvsadm(L *lua.LState, t *test) int {
	change, err := ipvs.ParseChange(object.ArgText(L, 2, "t:ipvsadm"))
	raise(L, "t:ipvsadm", err)
	t.add("test: %v", change)
	return raise(L, "t:ipvsadm", errors.Join(t.kernel.Memory.Apply([]ipvs.Change{change})...))
}

func setRejects(L *lua.LState, t *test) int {
	t.kernel.rejects.Store(L.OptBool(2, true))
	return 0
}
