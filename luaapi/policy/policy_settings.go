package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// The functions limits, probes and isolation each set something for the whole policy, and may be called only once.

// These bound the values that limits {...} accepts, so that no policy can exhaust the director.
const (
	maxBudget = time.Second
	minMemory = 1 << 20  // 1 MiB
	maxMemory = 64 << 30 // 64 GiB
	maxTasks  = 1_000_000

	// maxResourceLimit applies separately to the limits on servers, timers, sockets and processes.
	maxResourceLimit = 1_000_000
)

// maxServers is the upper bound for the fields that count servers, such as max_change = N.
const maxServers = 1_000_000

// limits implements limits { memory = "64MB", ... }, which sets the resource limits of the policy.
func (ld *loader) limits(L *lua.LState) int {
	at := ld.requireFirstCall(L, "limits")
	f := args.Optional(L, 1, "limits")

	previous := ld.rt.VM.Limits()
	budget := f.Duration("budget", previous.Budget, time.Millisecond)
	if budget > maxBudget {
		f.Mistake("budget", "want %v or shorter, got %v: all other code of the policy waits that long",
			maxBudget, budget)
	}
	ld.undo().Add(func() { ld.rt.VM.SetLimits(previous) })
	ld.rt.VM.SetLimits(vm.Limits{
		Budget: budget,
		Memory: f.Size("memory", previous.Memory, minMemory, maxMemory),
		Tasks:  f.Int("tasks", previous.Tasks, 1, maxTasks),
	})

	undo.Save(ld.undo(), &ld.rt.Work.Grace)
	if f.Has("reload_grace") {
		ld.rt.Work.Grace = new(f.Duration("reload_grace", 0, 0))
	}

	limits := ld.rt.Limits
	for _, slots := range []*host.Slots{&limits.Servers, &limits.Timers, &limits.Sockets, &limits.Processes} {
		undo.Save(ld.undo(), &slots.Most)
		slots.Most = f.Int(slots.Field, slots.Most, 0, maxResourceLimit)
	}
	ld.reporter.finishTable(at, f)
	return 0
}

// usage returns what the policy uses of its limits. It does not wait for running code.
func (p *Policy) usage() model.Usage {
	used, limits, sockets := p.rt.VM.Usage(), p.rt.VM.Limits(), &p.rt.Limits.Sockets
	return model.Usage{
		MemoryBytes: used.Memory, MemoryLimitBytes: limits.Memory, MemoryHint: used.MemoryHint,
		CPUSeconds: used.CPU.Seconds(), BudgetSeconds: limits.Budget.Seconds(),
		Tasks: used.Tasks, TasksLimit: limits.Tasks,
		Sockets: sockets.Taken(), SocketsLimit: sockets.Most,
		MetricsHint: p.rt.Metrics.Hint(p.rt.Name),
	}
}

// maxAtOnce is the highest value that probes { at_once = N } accepts.
const maxAtOnce = 1_000_000

// probes implements probes { at_once = 1000 }, which limits how many health checks of the policy run concurrently.
func (ld *loader) probes(L *lua.LState) int {
	at := ld.requireFirstCall(L, "probes")
	f := args.Optional(L, 1, "probes")
	ld.maxProbes = f.Int("at_once", 0, 1, maxAtOnce)
	if !f.Has("at_once") {
		f.Mistake("", "want probes { at_once = 1000 }")
	}
	ld.reporter.finishTable(at, f)
	return 0
}

// defaultIsolation applies to a policy that does not call isolation. The rule says how widespread a failure must be
// before the director concludes that it has lost its own network, and stops taking servers down. It requires three
// hosts and two virtual servers, because two hosts, or all servers of one virtual server, can fail together for other
// reasons.
var defaultIsolation = model.Isolation{Hosts: 3, Services: 2, Hold: time.Minute}

// isolation implements isolation { hosts = 3, services = 2, hold = "1m" }, and isolation(false), which disables the
// rule.
func (ld *loader) isolation(L *lua.LState) int {
	at := ld.requireFirstCall(L, "isolation")
	argument := L.Get(1)
	if argument == lua.LFalse {
		ld.isolationRule = model.Isolation{}
		return 0
	}
	if argument.Type() != lua.LTTable {
		ld.reporter.errorf(at,
			`isolation: want isolation { hosts = 3, services = 2, hold = "1m" }, or isolation(false), got %s`,
			args.Show(argument))
		return 0
	}

	f := args.Optional(L, 1, "isolation")
	ld.isolationRule = model.Isolation{
		Hosts:    f.Int("hosts", defaultIsolation.Hosts, 1, maxServers),
		Services: f.Int("services", defaultIsolation.Services, 1, maxServers),
		Hold:     f.Duration("hold", defaultIsolation.Hold, time.Second),
	}
	ld.reporter.finishTable(at, f)
	return 0
}
