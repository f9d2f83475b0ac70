package simulate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/control/request"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// A test is the argument t of a test function, or one of its directors.
type test struct {
	*testState

	// only is the director that the methods reach, or nil for t itself.
	only *director
}

// testState is what t and its directors share.
type testState struct {
	*site
	dir     string // of the test file
	policy  string // path of the one that was loaded last
	detail  string // of the error that ends the test
	story   context.Context
	objects object.Class[simulated]

	trackObjects      object.Class[simulatedTrack]
	mockObjects       object.Class[mock]
	connectionObjects object.Class[clientConnection]
	directorObjects   []lua.LValue

	unowned []storeWrite // made before the first t:load, which decides whose store they are for
	labels  expectedLabels
	served  map[place]bool // the servers that were in rotation at the end of a t:wait

	serverSteps []serverStep

	recorder *recorder // nil unless a search for faults collects the test's mocks
}

// testMethods returns the methods of t.
func testMethods() map[string]func(*lua.LState, *test) int {
	return map[string]func(*lua.LState, *test) int{
		"clock": setClock, "load": loadPolicy, "reload": reloadPolicy, "edit": editPolicy, "restart": restart, "reboot": reboot, "wait": wait,
		"pair": makePair, "master": findMaster, "connect": connect, "close": closeService, "reopen": reopenService,
		"add": addServer, "server": findServer, "track": findTrack, "answer": addRule, "source": setList, "file": setFile, "env": setVariable, "store": setStored,
		"follow": setFollowed, "ipvsadm": runIpvsadm, "kernel_rejects": setRejects, "stored": readStored, "run": runJob,
		"expect_problem": expectProblem, "expect_no_problem": expectNoProblem, "expect_metric": expectMetric,
		"expect": expectServers, "never_empty": neverEmpty, "expect_called": expectCalled, "expect_logged": expectLogged, "expect_error": expectError,
		"assume_success": assumeSuccess, "allow_raised_errors": allowRaisedErrors, "expect_restored": expectRestored, "has_served": hasServed,
	}
}

// lb returns the director that gets the commands of the test, and answers its questions.
func (t *test) lb() *director {
	if t.only != nil {
		return t.only
	}
	return t.inCharge()
}

// reached returns the directors that get the files and the stored values of the test.
func (t *test) reached() []*director {
	if t.only != nil {
		return []*director{t.only}
	}
	return t.directors
}

// where returns the end of a line of the timeline about a step that reaches only one director.
func (t *test) where() string {
	if t.only == nil {
		return ""
	}
	return " on " + t.only.name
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
	const what = "t:load"
	t.policy = t.argPath(L, what)
	text, err := readText(t.policy)
	raise(L, what, err)
	raise(L, "t:store", t.passOnStored())
	t.save(L, what, (*director).applyFiles, func([]byte) []byte { return text })
	t.recorder.noteData(t.lb(), t.policy)
	return 0
}

func reloadPolicy(L *lua.LState, t *test) int {
	const what = "t:reload"
	if L.Get(2) == lua.LNil {
		return t.save(L, what, (*director).requestReload, func(text []byte) []byte { return text })
	}
	next, err := readText(t.argPath(L, what))
	raise(L, what, err)
	return t.save(L, what, (*director).requestReload, func([]byte) []byte { return next })
}

func editPolicy(L *lua.LState, t *test) int {
	const what = "t:edit"
	old, next := []byte(object.ArgText(L, 2, what)), []byte(object.ArgText(L, 3, what))
	for _, d := range t.reached() {
		if n := bytes.Count(d.files.Policies()[t.policy], old); n != 1 && t.policy != "" {
			L.RaiseError("%s: the policy has %q %d times, want once", what, old, n)
		}
	}
	return t.save(L, what, (*director).applyFiles, func(text []byte) []byte { return bytes.Replace(text, old, next, 1) })
}

var errNoPolicy = errors.New(`load a policy first: t:load "web.lua"`)

// save changes the text of the policy, and applies it.
func (t *test) save(L *lua.LState, what string, apply func(*director, ...string) error, edit func(text []byte) []byte) int {
	return t.do(L, what, func() (err error) {
		if t.policy == "" {
			return errNoPolicy
		}
		for _, d := range t.reached() {
			d.files.savePolicy(t.policy, edit(d.files.Policies()[t.policy]))
		}
		if t.pair != nil && t.directors[1].process.Load() == nil {
			return t.startPair()
		}
		for _, d := range t.reached() {
			err = cmp.Or(err, apply(d, t.policy))
		}
		return err
	})
}

func restart(L *lua.LState, t *test) int {
	return t.startAgain(L, "t:restart", "LuaVS restarts", (*director).shutDown)
}

func reboot(L *lua.LState, t *test) int {
	return t.startAgain(L, "t:reboot", "LuaVS restarts with an empty table", func(d *director) {
		d.shutDown()
		d.powerOff()
	})
}

// startAgain stops a daemon in the given way, and starts it after the pause that the call may have as its argument.
func (t *test) startAgain(L *lua.LState, what, title string, stop func(*director)) int {
	var pause time.Duration
	if L.Get(2) != lua.LNil {
		pause = argDuration(L, what)
	}
	return t.do(L, what, func() error {
		if t.policy == "" {
			return errNoPolicy
		}
		d := t.lb()
		t.add("test: %s", d.process.Load().label(title))
		stop(d)
		pass(pause)
		return d.start()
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
	return raise(L, "t:ipvsadm", t.lb().kernel.change(change))
}

func setRejects(L *lua.LState, t *test) int {
	for _, d := range t.reached() {
		d.kernel.rejects.Store(L.OptBool(2, true))
	}
	return 0
}

// runJob implements t:run(NAME [, { wait = false }]). An error of the job fails the test as any other of the policy.
func runJob(L *lua.LState, t *test) int {
	const what = "t:run"
	request := request.Job{Name: object.ArgText(L, 2, what), Policy: t.policy, By: operator}
	f := args.Optional(L, 3, what)
	waits := f.Bool("wait", true)
	f.Raise()
	return t.command(L, what, func(p *process) error {
		t.add("test: job %s runs%s", request.Name, t.where())
		ended := make(chan error, 1)
		p.tasks.Go(func() {
			_, err := p.Engine.RunJob(p.ctx, request)
			ended <- err
		})
		pass(0)
		if !waits && len(ended) == 0 {
			return nil
		}
		return <-ended
	})
}
