package policy_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/policytest"
	"luavs/ipvs"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// Exec runs a script once, without the daemon. Load runs a policy, which declares what the daemon is to do. Both report
// errors in the source as a list of type Mistakes.

// execScript runs a script named script.lua, with an empty kernel in memory.
func execScript(ctx context.Context, src string) error {
	options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog}
	return policy.Exec(ctx, "script.lua", []byte(src), options)
}

// requireMistakes returns the Mistakes in err, and ends the test if err is anything else.
func requireMistakes(t *testing.T, err error) *policy.LoadErrors {
	t.Helper()
	mistakes, ok := errors.AsType[*policy.LoadErrors](err)
	if !ok {
		t.Fatalf("got the error %v of type %[1]T, want *Mistakes", err)
	}
	return mistakes
}

func TestExecRunsAScriptAndWaitsForItsTasks(t *testing.T) {
	const src = `
		local service = ipvs.service { addr = "10.0.0.1:80", scheduler = "rr" }
		service:add()
		service:add_dest(ipvs.dest { addr = "192.168.0.1:80" })
		spawn(function() sleep("10ms") print("later") end)
		answer = 42
		print("done", answer)`
	kernel := ipvs.NewMemory()
	var printed []string
	options := policy.Options{
		Kernel: kernel,
		Log:    policytest.DiscardLog,
		Print:  func(line string) { printed = append(printed, line) },
	}

	if err := policy.Exec(t.Context(), "script.lua", []byte(src), options); err != nil {
		t.Fatal(err)
	}

	if want := []string{"done\t42", "later"}; !slices.Equal(printed, want) {
		t.Errorf("the script printed %q, want %q", printed, want)
	}
	table, err := kernel.Table()
	if err != nil {
		t.Fatal(err)
	}
	if len(table) != 1 {
		t.Fatalf("got the table %v, want one service", table)
	}
	if got := table[0].Destinations; len(got) != 1 {
		t.Errorf("got the destinations %v, want one", got)
	}
}

func TestExecRejectsFunctionsThatNeedTheDaemon(t *testing.T) {
	calls := []string{
		`virtual_server "10.0.0.1:80" {}`,
		`real_server "10.0.0.1:80"`,
		`on("up", function() end)`,
		`every("1s", function() end)`,
		`cron("@hourly", function() end)`,
		`after("1s", function() end)`,
		`check.tcp {}`,
	}
	for _, call := range calls {
		err := execScript(t.Context(), "\n"+call)

		policytest.ExpectPrefix(t, call, fmt.Sprint(err), "script.lua:2: ")
		policytest.ExpectContains(t, call, fmt.Sprint(err), "luavs run")
	}
}

func TestExecReportsASyntaxErrorAsAMistake(t *testing.T) {
	err := execScript(t.Context(), "x = = 1")

	mistakes := requireMistakes(t, err)
	if got := mistakes.List[0].Line; got != 1 {
		t.Errorf("got a mistake in line %d, want line 1", got)
	}
}

func TestExecReportsARuntimeErrorWithItsTraceback(t *testing.T) {
	const src = `
		local function fail() error("no") end
		fail()`

	err := execScript(t.Context(), src)

	luaErr, ok := errors.AsType[*vm.Error](err)
	if !ok {
		t.Fatalf("got the error %v of type %[1]T, want *vm.Error", err)
	}
	if luaErr.Line != 2 {
		t.Errorf("got an error in line %d, want line 2", luaErr.Line)
	}
	if len(luaErr.Traceback) < 2 {
		t.Errorf("got the traceback %v, want the function and its caller", luaErr.Traceback)
	}
}

// Virtual time advances only while the script sleeps, so the script has certainly begun when the context expires.
func TestExecEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		err := execScript(ctx, `sleep("1h")`)

		if !errors.Is(err, vm.ErrCanceled) {
			t.Errorf("got the error %v, want %v", err, vm.ErrCanceled)
		}
	})
}

func TestExecStopsWaitingForTasksWhenItsContextExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		err := execScript(ctx, `spawn(sleep, "1h")`)

		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got the error %v, want %v", err, context.DeadlineExceeded)
		}
	})
}

func TestExecReturnsTheErrorOfAScriptThatHasStartedTasks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		err := execScript(t.Context(), `spawn(sleep, "1h") error("no")`)

		if want := "script.lua:1: no"; fmt.Sprint(err) != want {
			t.Errorf("got the error %v, want %s", err, want)
		}
	})
}

// To start quickly, a script gets only the modules that its source names. The others have the placeholder true.
func TestExecCreatesNoModuleThatTheSourceDoesNotName(t *testing.T) {
	chunk, err := compile.Parse("script.lua", []byte(`local found = ipvs.find("10.0.0.1:80")`))
	if err != nil {
		t.Fatal(err)
	}
	wantTypes := map[string]lua.LValueType{
		"ipvs": lua.LTTable,

		// The module string is always there, because the methods of any string lead to it.
		"string": lua.LTTable,

		"check":     lua.LTBool,
		"coroutine": lua.LTBool,
		"http":      lua.LTBool,
		"json":      lua.LTBool,
		"math":      lua.LTBool,
	}

	rt, _ := policy.NewRuntime("script.lua", chunk, policy.Options{})

	for name, want := range wantTypes {
		if got := rt.VM.State().GetGlobal(name).Type(); got != want {
			t.Errorf("%s is a %s, want a %s", name, got, want)
		}
	}
}

// However a script reaches a module, it must never see the placeholder of one that was not created.
func TestExecCreatesEveryModuleThatAScriptCanReach(t *testing.T) {
	scripts := []string{
		`for name, value in pairs(_G) do assert(value ~= true, name) end`,
		`local f = policy.standard; assert(_G == nil or _G.math.floor(1.5) == 1)`,
		`assert(math.floor(1.5) == 1 and os.time() > 0 and table.concat { 1 } == "1" and ("x"):upper() == "X")`,
		`local co = coroutine.wrap(function() coroutine.yield(1) end); assert(co() == 1)`,
		`assert(json.decode(json.encode { null = json.null }).null == json.null)`,
		`(function() return function() assert(string.rep("x", 2) == "xx" and math.pi) end end)()()`,
	}
	for _, src := range scripts {
		err := execScript(t.Context(), src)

		if err != nil {
			t.Errorf("%s: got the error %v, want none", src, err)
		}
	}
}

func TestExecSuggestsModulesThatTheSourceDoesNotName(t *testing.T) {
	tests := []struct{ misspelt, want string }{
		{"maht", `"math"`},
		{"ivps", `"ipvs"`},
		{"corutine", `"coroutine"`},
		{"tabel", `"table"`},
	}
	for _, tt := range tests {
		err := execScript(t.Context(), "local module = "+tt.misspelt)

		policytest.ExpectContains(t, tt.misspelt, fmt.Sprint(err), tt.want)
	}
}

func TestAnEndlessLoopWhileLoadingIsAMistakeInThatLoop(t *testing.T) {
	const src = `local x = 1
		while true do
			x = x + 1
		end`
	options := policy.Options{Log: policytest.DiscardLog, VM: vm.Options{LoadBudget: 20 * time.Millisecond}}

	_, err := policy.Load(t.Context(), "policy.lua", []byte(src), options)

	policytest.ExpectContains(t, "Load", fmt.Sprint(err), "budget")
	mistakes := requireMistakes(t, err)
	if len(mistakes.List) != 1 {
		t.Fatalf("got the mistakes %v, want one", mistakes.List)
	}
	if got := mistakes.List[0].Line; got < 2 {
		t.Errorf("got a mistake in line %d, want a line of the loop", got)
	}
}

func TestACancelledLoadDoesNotBlameThePolicy(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	_, err := policy.Load(ctx, "policy.lua", []byte("x = 1"), policy.Options{Log: policytest.DiscardLog})

	if !errors.Is(err, context.Canceled) {
		t.Errorf("got the error %v, want %v", err, context.Canceled)
	}
	if mistakes, ok := errors.AsType[*policy.LoadErrors](err); ok {
		t.Errorf("got the mistakes %v, want another type of error", mistakes)
	}
}

func TestMistakesShowWhereTheyAre(t *testing.T) {
	const src = `virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80" { weigth = 1 },
  schedular = "rr",
}`
	const want = `policy.lua:2: unknown field "weigth" (did you mean "weight"?)
     2 |   real_server "192.168.0.1:80" { weigth = 1 },
       |                                  ^

policy.lua:3: unknown field "schedular" (did you mean "scheduler"?)
     3 |   schedular = "rr",
       |   ^
`

	_, err := policy.Load(t.Context(), "policy.lua", []byte(src), policy.Options{Log: policytest.DiscardLog})

	mistakes := requireMistakes(t, err)
	if got := mistakes.Excerpts(); got != want {
		t.Errorf("got the excerpts:\n%s\nwant:\n%s", got, want)
	}
	if lines := strings.Split(mistakes.Error(), "\n"); len(lines) != 2 {
		t.Errorf("got the message %q, want one line for each of the two mistakes", lines)
	}
}

func TestClosingAPolicyCancelsItsHandlersAndTasks(t *testing.T) {
	const src = `
		on("start", function()
			spawn(sleep, "1000h")
			sleep("1000h")
		end)`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Second)
		start := time.Now()

		err := l.Policy.Close(l.Context())

		if err != nil {
			l.Errorf("got the error %v, want none", err)
		}
		if took := time.Since(start); took >= time.Hour {
			l.Errorf("Close took %v of virtual time, want it not to wait for the sleeps", took)
		}
	})
}

// BenchmarkExec measures the fixed cost of running a script, with a script that does almost nothing.
func BenchmarkExec(b *testing.B) {
	b.ReportAllocs()
	options := policy.Options{Kernel: ipvs.NewMemory(), Log: policytest.DiscardLog}
	for b.Loop() {
		if err := policy.Exec(b.Context(), "script.lua", []byte(`ipvs.flush()`), options); err != nil {
			b.Fatal(err)
		}
	}
}
