package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// readGate reads the fields during and except, which restrict a check, a notifier or a remedy to the times inside or
// outside a window. Call it after all other fields were read. A kind of check from check.define may have its own
// settings with these names, and readGate skips a field that has already been read.
func readGate(rt *runtime, f *args.Fields) model.Gate {
	gate := model.Gate{
		During: readGateWindow(rt, f, "during"),
		Except: readGateWindow(rt, f, "except"),
	}
	if gate.During != nil && gate.During == gate.Except {
		f.Mistake("except", "is the same window as during, so this would never run")
	}
	return gate
}

// readGateWindow returns the window in a field, or nil if the field is missing, invalid or has already been read.
func readGateWindow(rt *runtime, f *args.Fields, field string) *model.Window {
	if f.Knows(field) || !f.Has(field) {
		return nil
	}
	v := f.Value(field)
	w, isWindow := rt.objects.windows.Value(v)
	if !isWindow {
		f.Mistake(field, `want a window, such as window { cron = "0 2 * * 0", duration = "2h" }, got %s`, args.Show(v))
		return nil
	}
	return &w.Window
}

// gateAt implements gate(AT, { during = ..., except = ... }) for built-in Lua code. It returns a function that reports
// whether the two windows allow running at that moment. Errors in the table are reported at the position AT.
func (ld *loader) gateAt(L *lua.LState) int {
	const what = "gate"
	f := args.Optional(L, 2, what)
	gate := readGate(ld.rt, f)
	ld.reporter.finishCall(L, argPosition(L, 1), what, f)

	isOpen := func(L *lua.LState) int {
		L.Push(lua.LBool(gate.ClosedBy(time.Now()) == nil))
		return 1
	}
	L.Push(L.NewFunction(isOpen))
	return 1
}
