package ipvslib

import (
	"context"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/vm"
)

const (
	// InlineLimit is how many changes are sent while holding the VM lock: these take
	// less time than a switch to another task.
	InlineLimit = 16
	// maxNamed is how many rejections an error lists.
	maxNamed = 10
)

// A step is a change to the kernel that is being sent. Its objects already show the new
// values; undo restores the old ones.
type step struct {
	change ipvs.Change
	undo   func()
}

// A batch collects the steps of one call of ipvs.batch.
type batch struct{ steps []*step }

// send sends changes, or adds them to the task's open batch. It raises a Lua error if the
// kernel rejects one.
func (m *Module) send(L *lua.LState, steps ...*step) {
	if b := m.batches[vm.Context(L)]; b != nil {
		b.steps = append(b.steps, steps...)
		return
	}
	m.apply(L, steps)
}

// apply sends changes together. It undoes the steps that the kernel rejected. The others
// remain, because the kernel has no transactions.
func (m *Module) apply(L *lua.LState, steps []*step) {
	changes := make([]ipvs.Change, len(steps))
	for i, s := range steps {
		changes[i] = s.change
	}
	var errs []error
	if len(changes) > InlineLimit {
		vm.Wait(L, func(context.Context) { errs = m.Host.Kernel.Apply(changes) })
	} else {
		errs = m.Host.Kernel.Apply(changes)
	}
	m.changes++
	var rejected []string
	for i := len(errs) - 1; i >= 0; i-- {
		if errs[i] != nil {
			steps[i].undo()
			rejected = append([]string{errs[i].Error()}, rejected...)
		}
	}
	switch {
	case len(rejected) == 0:
	case len(steps) == 1:
		L.RaiseError("%s", rejected[0])
	default:
		L.RaiseError("%d of %d changes were rejected, the others were applied: %s",
			len(rejected), len(steps), textfmt.ShortList(rejected, maxNamed, "; "))
	}
}

// batch implements ipvs.batch(f), which sends the changes of f when f returns, and none
// of them if f fails.
func (m *Module) batch(L *lua.LState) int {
	const what = "ipvs.batch"
	m.rejectInBatch(L, what)
	f, ok := L.Get(1).(*lua.LFunction)
	if !ok {
		L.RaiseError("%s: argument 1: want a function, got %s", what, args.Show(L.Get(1)))
	}
	b, ctx := &batch{}, vm.Context(L)
	m.batches[ctx] = b
	defer delete(m.batches, ctx)
	_, err := vm.Call(L, f)
	delete(m.batches, ctx)
	if err != nil {
		for i := len(b.steps) - 1; i >= 0; i-- {
			b.steps[i].undo()
		}
		L.Error(lua.LString(err.Error()), 0)
	}
	if len(b.steps) > 0 {
		m.Host.RequireActive(L, what) // f may have waited
		m.apply(L, b.steps)
	}
	return 0
}
