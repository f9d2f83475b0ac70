package policy_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// measure makes a VM measure its memory, which it does at the end of a main chunk.
func measure(t testing.TB, machine *vm.VM) {
	t.Helper()
	empty, err := lua.Compile(nil, "empty.lua")
	if err != nil {
		t.Fatal(err)
	}
	err = machine.RunMain(t.Context(), empty)
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheStatusShowsWhatAPolicyUses(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(server.Close)
	l := policytest.StartInRealTime(t, `limits { memory = "8MB", budget = "1s", tasks = 50, sockets = 60 }
function hold(addr)
  local connection = try(tcp.connect(addr))
  sleep "1h"
  connection:close()
end`)
	l.RunLua(fmt.Sprintf(`spawn(hold, %q) spawn(sleep, "1h")`, server.Listener.Addr()))

	want := model.Usage{MemoryLimitBytes: 8 << 20, BudgetSeconds: 1, Tasks: 2, TasksLimit: 50, Sockets: 1, SocketsLimit: 60}
	servertest.Await(t, func() error {
		got := *l.PolicyStatus().Usage
		want.MemoryBytes, want.CPUSeconds = got.MemoryBytes, got.CPUSeconds
		isMeasured := got.MemoryBytes > 0 && got.CPUSeconds > 0
		return servertest.Want(isMeasured && got == want, "got %+v, want %+v with some memory and CPU time", got, want)
	})
}

func TestWhatObjectsHoldIsCounted(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, strings.Repeat("x", 50_000))
	}))
	t.Cleanup(server.Close)
	for name, body := range map[string]string{
		"responses":         fmt.Sprintf(`return try(http.get(%q, { timeout = "1m" }))`, server.URL),
		"tasks":             `local task = spawn(string.rep, "x", 50000) wait(task) return task`,
		"loaded code":       `return load("return '" .. ("x"):rep(50000) .. "'")`,
		"inner loaded code": `return load("return function() return '" .. ("x"):rep(50000) .. "' end")()`,
		"environments":      `return load("return 1", "=chunk", "t", { text = ("x"):rep(50000) })`,
	} {
		t.Run(name, func(t *testing.T) {
			l := policytest.StartInRealTime(t, `limits { memory = "4MB", budget = "1s" } local kept = {}
local function make() `+body+` end
function fill() for i = 1, 66 do kept[i] = make() sleep(0) end end`)
			l.RunLua("fill()")
			measure(t, l.Env().VM)
			l.ExpectIn("the hint", l.PolicyStatus().Usage.MemoryHint, "'kept' in ")
		})
	}
}

func TestTheVariablesOfASourceAreCounted(t *testing.T) {
	policy := policytest.Load(t, "policy.lua", `limits { memory = "1MB" } local text = ("x"):rep(800000)
virtual_server "10.0.0.1:80" { servers_from = source.lua { function() return { text } end } }`, policy.Options{})
	policytest.ExpectContains(t, "the hint", policy.Config().Usage().MemoryHint, "'text' in policy.lua (781 kB)")
}

func TestOnlyCodeFromLoadIsCountedAndOnlyOnce(t *testing.T) {
	const kB = 1 << 10
	long := "return function() return '" + strings.Repeat("x", 500*kB) + "' end"
	for name, c := range map[string]struct {
		src         string
		least, most int
	}{
		"the file itself":   {"function kept() " + long + " end", 0, 200 * kB},
		"many closures":     {"local make = load [[" + long + "]] kept = { make(), make(), make() }", 500 * kB, 1200 * kB},
		"small functions":   {"kept = {} for i = 1, 1000 do kept[i] = load('return ' .. i) end", 900 * kB, 2000 * kB},
		"dropped functions": {"for i = 1, 1000 do load('return ' .. i)() end", 0, 200 * kB},
	} {
		src := c.src + ` on("stop", print)`
		got := policytest.Load(t, "policy.lua", src, policy.Options{}).Config().Usage().MemoryBytes
		if got < c.least || got > c.most {
			t.Errorf("%s: got %d bytes, want %d to %d", name, got, c.least, c.most)
		}
	}
}

func TestAListBeyondItsLimitIsAProblem(t *testing.T) {
	servertest.Slow(t)
	const named = "a list in 'h' in policy.lua has more than 1048575 entries"
	for name, c := range map[string]struct{ code, want string }{
		"appended to":          {"h[#h + 1] = 1", named},
		"inserted into":        {"table.insert(h, 1) assert(unpack(h, #h) == 1)", named},
		"with its own counter": {"h[2^20], h[2^20 + 1] = 1, 1", named},
		"cleared at its start": {"h[1] = nil h[#h + 1] = 1", named},
		"nested":               {"h[#h + 1] = 1 h = { secret = h }", named},
		"exactly full":         {"", ""},
		"a queue that passes":  {"h[1], h[2^20], h[2^20 + 1] = nil, 1, 1", ""},
		"large keys":           {"h[#h] = nil h[2^20] = 1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			// Only the ends of the list are filled, because a million assignments are slow under the race detector.
			l := policytest.StartInRealTime(t, `limits { budget = "1s" } local h = { 1 } h[2^20 - 1] = 1
function reset() h = {} end `+c.code)
			problems := func() string {
				return strings.Join(problem.EvidenceOf(l.Status().Open, problem.ListFull), "\n")
			}
			l.Expect("problems", problems(), c.want)
			l.RunLua("reset()")
			measure(t, l.Env().VM)
			l.Expect("problems without the list", problems(), "")
		})
	}
}

// BenchmarkMemoryOfThousandFiles reports the share of a core that measures each of 1,000 policies once a minute.
func BenchmarkMemoryOfThousandFiles(b *testing.B) {
	const src = `local recent = {}
virtual_server "10.0.0.1:80" {
  check = check.lua { function(rs) recent[rs.addr] = os.time() return try(http.get("http://" .. rs.addr)).ok end },
  policy = policy.standard { sorry_server = "192.168.0.9:80" },
  real_server "192.168.0.1:80", real_server "192.168.0.2:80",
}
on("down", remedy { function(ev) log.warn(ev.reason) end })`
	var machines []*vm.VM
	for range 1000 {
		policy, err := policy.Load(b.Context(), "policy.lua", []byte(src), policy.Options{})
		if err != nil {
			b.Fatal(err)
		}
		defer policy.Close(b.Context())
		machines = append(machines, policytest.Env(policy).VM)
	}
	runtime.GC() // The garbage of loading must not count.
	began := processTime(b)
	for b.Loop() {
		for _, machine := range machines {
			measure(b, machine)
		}
	}
	b.ReportMetric(100*float64(processTime(b)-began)/float64(b.N)/float64(time.Minute), "%core")
}
