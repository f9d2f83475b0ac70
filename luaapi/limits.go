package luaapi

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/vm"
)

// The largest values that limits {} accepts, so that no policy can exhaust the director.
const (
	maxBudget  = time.Second
	minMemory  = 1 << 20
	maxMemory  = 64 << 30
	maxTasks   = 1_000_000
	maxOfAKind = 1_000_000
)

// limits implements limits { memory = "64MB", ... }, which sets how much the policy may use.
func (ld *loader) limits(L *lua.LState) int {
	at := ld.requireFirstCall(L, "limits")
	f := args.Optional(L, 1, "limits")
	now, slots := ld.rt.VM.Limits(), ld.rt.Limits
	budget := f.Duration("budget", now.Budget, time.Millisecond)
	if budget > maxBudget {
		f.Mistake("budget", "want %v or shorter, got %v: all other code of the policy waits that long", maxBudget, budget)
	}
	ld.undo().Add(func() { ld.rt.VM.SetLimits(now) })
	ld.rt.VM.SetLimits(vm.Limits{
		Budget: budget,
		Memory: f.Size("memory", now.Memory, minMemory, maxMemory),
		Tasks:  f.Int("tasks", now.Tasks, 1, maxTasks),
	})
	for _, s := range []*host.Slots{&slots.Servers, &slots.Timers, &slots.Sockets, &slots.Processes} {
		undo.Save(ld.undo(), &s.Most)
		s.Most = f.Int(s.Field, s.Most, 0, maxOfAKind)
	}
	ld.noteAll(at, f)
	return 0
}

// maxAtOnce bounds probes { at_once = N }.
const maxAtOnce = 1_000_000

// probes implements probes { at_once = 1000 }, which limits all checks of the file together.
func (ld *loader) probes(L *lua.LState) int {
	at := ld.requireFirstCall(L, "probes")
	f := args.Optional(L, 1, "probes")
	ld.maxProbes = f.Int("at_once", 0, 1, maxAtOnce)
	if !f.Has("at_once") {
		f.Mistake("", "want probes { at_once = 1000 }")
	}
	ld.noteAll(at, f)
	return 0
}
