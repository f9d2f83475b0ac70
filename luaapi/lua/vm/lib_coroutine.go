package vm

import (
	"strings"

	lua "github.com/yuin/gopher-lua"
	"github.com/yuin/gopher-lua/parse"

	"luavs/luaapi/lua/bytecode"
)

// coroutines holds the functions of gopher-lua's library that this one uses.
type coroutines struct {
	create, resume, yield, body *lua.LFunction
}

// coroutinePrelude works around two faults of gopher-lua. The first function is yield: it
// returns nil for values that resume did not pass. The second wraps the function of a
// coroutine, because gopher-lua would take `return coroutine.yield(x)` in it for the end
// of the coroutine.
const coroutinePrelude = `
local raw, id = ...
return function(...) return id(raw(...)) end,
	function(f) return function(...) return id(f(...)) end end
`

// openCoroutines replaces the library by one with a budget, a limit on nesting, and a
// clear error where a coroutine cannot yield.
func (v *VM) openCoroutines() {
	L := v.main
	lua.OpenCoroutine(L)
	lib := L.GetGlobal(lua.CoroutineLibName).(*lua.LTable)
	v.coroutines.create = lib.RawGetString("create").(*lua.LFunction)
	v.coroutines.resume = lib.RawGetString("resume").(*lua.LFunction)
	v.coroutines.yield = lib.RawGetString("yield").(*lua.LFunction)

	yield, body := v.prelude()
	v.coroutines.body = body
	L.SetFuncs(lib, map[string]lua.LGFunction{
		"create": coCreate, "resume": coResume, "wrap": coWrap,
		"running": coRunning, "status": coStatus,
	})
	lib.RawSetString("yield", yield)
	L.SetTop(0)
}

// compiledPrelude is the code of coroutinePrelude, which all VMs share.
var compiledPrelude = compilePrelude()

func compilePrelude() *lua.FunctionProto {
	const name = "[coroutine]"
	chunk, err := parse.Parse(strings.NewReader(coroutinePrelude), name)
	if err != nil {
		panic(err) // our own text
	}
	proto, err := lua.Compile(chunk, name)
	if err != nil {
		panic(err) // our own text
	}
	return proto
}

// prelude runs coroutinePrelude and returns its functions.
func (v *VM) prelude() (yield, body *lua.LFunction) {
	L := v.main
	L.Push(L.NewFunctionFromProto(compiledPrelude))
	L.Push(L.NewFunction(coYield))
	L.Push(L.NewFunction(func(L *lua.LState) int { return L.GetTop() }))
	L.Call(2, 2)
	return L.Get(-2).(*lua.LFunction), L.Get(-1).(*lua.LFunction)
}

// coYield is the innermost part of coroutine.yield.
func coYield(L *lua.LState) int {
	th := threadOf(L)
	switch {
	case th.owner == nil:
		L.Error(lua.LString("attempt to yield from outside a coroutine"), 3)
	case th.owner != L || !yieldable(L):
		L.Error(lua.LString("attempt to yield across pcall, a metamethod, an iterator or a callback"), 3)
	}
	return th.task.vm.coroutines.yield.GFunction(L)
}

// yieldable reports whether only Lua code is between the yield and the resume. A yield
// returns to the nearest Go function that runs Lua, which must be resume.
func yieldable(L *lua.LState) bool {
	for f := threadInternalsOf(L).currentFrame.Parent; f != nil; f = f.Parent {
		if !f.runsLua() {
			return false
		}
		// All other instructions call metamethods and iterators from Go.
		if op := bytecode.Operation(f.Fn.Proto.Code[f.Pc-1]); op != lua.OP_CALL && op != lua.OP_TAILCALL {
			return false
		}
	}
	return true
}

func coCreate(L *lua.LState) int {
	L.Push(newCoroutine(L, L.CheckFunction(1)))
	return 1
}

// newCoroutine returns a suspended coroutine that runs fn.
func newCoroutine(L *lua.LState, fn *lua.LFunction) *lua.LState {
	v := Of(L)
	L.Push(v.coroutines.body)
	L.Push(fn)
	L.Call(1, 1)
	v.main.SetTop(0)
	v.main.Push(L.Get(-1))
	L.Pop(1)
	v.coroutines.create.GFunction(v.main)
	co := v.main.Get(-1).(*lua.LState)
	v.main.SetTop(0)
	th := v.attachThread(co, threadOf(L).task)
	th.owner, th.state, th.body = co, "suspended", fn
	co.Panic = panicExplained
	return co
}

func coResume(L *lua.LState) int {
	n := resume(L, L.CheckThread(1))
	if L.Get(-n) == lua.LFalse {
		t, raised := threadOf(L).task, L.Get(-1)
		t.origin.noteCaught(raised)
		L.Replace(L.GetTop(), t.caught.catch(raised))
	}
	return n
}

// resume runs co, the first value on L, with the values after it. It pushes the results
// of coroutine.resume.
func resume(L *lua.LState, co *lua.LState) int {
	from, th := threadOf(L), threadOf(co)
	if th == nil || th.state != "suspended" {
		L.Push(lua.LFalse)
		L.Push(lua.LString("cannot resume " + stateOf(th) + " coroutine"))
		return 2
	}
	from.task.addNesting(L)
	th.task = from.task
	around := setState(from.owner, "normal")
	th.state = "running"
	from.task.budget.switchThread()
	n := th.task.vm.coroutines.resume.GFunction(L)
	from.task.budget.switchThread()
	th.state = "suspended"
	if co.Dead || L.Get(-n) == lua.LFalse {
		th.state, th.body = "dead", nil
	}
	if L.Get(-n) == lua.LFalse {
		L.Replace(L.GetTop(), rewriteError(L, lua.LNil, L.Get(-1)))
	}
	setState(from.owner, around)
	from.task.depth--
	L.G.CurrentThread = L
	return n
}

// setState sets the state of a coroutine and returns the previous one. A nil co is
// ignored.
func setState(co *lua.LState, state string) (was string) {
	if co == nil {
		return ""
	}
	th := threadOf(co)
	was, th.state = th.state, state
	return was
}

func stateOf(th *thread) string {
	if th == nil || th.state == "" {
		return "non-suspended"
	}
	return th.state
}

func coWrap(L *lua.LState) int {
	co := newCoroutine(L, L.CheckFunction(1))
	L.Push(L.NewClosure(func(L *lua.LState) int {
		if state := stateOf(threadOf(co)); state != "suspended" {
			L.RaiseError("cannot resume %s coroutine", state)
		}
		L.Insert(co, 1)
		n := resume(L, co)
		if L.Get(-n) == lua.LFalse {
			L.Error(L.Get(-1), 0)
		}
		return n - 1
	}, co)) // as an upvalue, so that it counts as memory of the VM
	return 1
}

func coRunning(L *lua.LState) int {
	if co := threadOf(L).owner; co != nil {
		L.Push(co)
	} else {
		L.Push(lua.LNil)
	}
	return 1
}

func coStatus(L *lua.LState) int {
	L.Push(lua.LString(stateOf(threadOf(L.CheckThread(1)))))
	return 1
}
