package luaapi

import (
	"cmp"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/args"
	"luavs/luaapi/internal/foreign"
	"luavs/luaapi/stdlib"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// rejectUndefined makes Lua raise an error when code needs an undefined global variable
// or module field; the error suggests what to write. It returns the predefined names.
func (ld *loader) rejectUndefined(L *lua.LState) map[string]lua.LValue {
	ours := make(map[string]lua.LValue, vm.TypicalGlobals)
	L.G.Global.ForEach(func(k, v lua.LValue) {
		ours[k.String()] = v
		if module, ok := v.(*lua.LTable); ok && module != L.G.Global {
			raiseOnUndefined(L, module, k.String())
		}
	})
	L.G.Global.Metatable.(*lua.LTable).RawSetString("__index", L.NewFunction(ld.undefinedGlobal))
	return ours
}

// raiseOnUndefined makes reading an undefined field an error, unless the module handles that itself.
func raiseOnUndefined(L *lua.LState, t *lua.LTable, module string) {
	if t.Metatable != lua.LNil {
		return
	}
	t.Metatable = L.SetFuncs(L.CreateTable(0, 2), map[string]lua.LGFunction{
		"__index": func(L *lua.LState) int { return readUndefined(L, t, module) },
	})
}

// raiseOnCall makes a call of the module itself an error that says what to write. The module has a metatable.
func raiseOnCall(L *lua.LState, t *lua.LTable, module, usage string) {
	t.Metatable.(*lua.LTable).RawSetString("__call", L.NewFunction(func(L *lua.LState) int {
		L.RaiseError("%s is not a function: write %s", module, usage)
		return 0
	}))
}

func readUndefined(L *lua.LState, t *lua.LTable, module string) int {
	if !mayBeNil(L, module, L.Get(2)) {
		L.RaiseError("%s", undefined(t, module, L.Get(2).String()))
	}
	return 0
}

// undefinedGlobal reads a global variable that nothing has set. Required files get those of
// [stdlib.Lua51]; the policy itself is told what LuaVS has instead, and may use their names.
func (ld *loader) undefinedGlobal(L *lua.LState) int {
	if g := findFallback(L.Get(2).String()); g != nil && !mayBeNil(L, "", L.Get(2)) {
		L.Push(ld.fallback(L, g))
		return 1
	}
	if proto, _ := vm.Caller(L); proto == nil || !ld.required.files[proto.SourceName] || ld.rt.VM.Declared(L.Get(2)) {
		return readUndefined(L, L.G.Global, "")
	}
	if v := ld.lua51(L).RawGet(L.Get(2)); v != lua.LNil {
		L.Push(v)
		return 1
	}
	return readUndefined(L, L.G.Global, "")
}

func (ld *loader) lua51(L *lua.LState) *lua.LTable {
	if ld.required.lua51 == nil {
		ld.required.lua51 = stdlib.Lua51(L, ld.loadedModules(L))
		L.G.Registry.RawSetString("luavs.lua51", ld.required.lua51) // as in loadedModules
		ld.required.lua51.ForEach(func(name, v lua.LValue) {
			if module, ok := v.(*lua.LTable); ok {
				raiseOnUndefined(L, module, name.String())
			}
		})
	}
	return ld.required.lua51
}

// mayBeNil reports whether the code that reads an undefined global variable, or a field of a
// module, gets nil: it only asks whether that exists, or the name is one of another kind of Lua.
func mayBeNil(L *lua.LState, module string, name lua.LValue) bool {
	proto, pc := vm.Caller(L)
	switch {
	case module == "" && vm.Of(L).Declared(name):
		return true
	case proto == nil:
		return false
	}
	purpose := syntax.PurposeOf(proto, pc)
	switch {
	case purpose != syntax.PassedOn:
		return purpose == syntax.Tested
	case module == "" && !syntax.ReadsGlobal(proto, pc): // _G.x
		return true
	case module == "string" && syntax.ReadsField(proto, pc) != module: // a field of a string
		return true
	}
	_, elsewhere := syntax.Counterpart(qualified(module, name.String()))
	return elsewhere
}

// qualified returns the name of a global variable, or of a field of a module.
func qualified(module, name string) string {
	if module == "" {
		return name
	}
	return module + "." + name
}

// undefined returns the message for an undefined global variable, or field of a module, with a
// suggestion from the names in the table and the other known ones.
func undefined(t *lua.LTable, module, name string, known ...string) string {
	if module == "" {
		known = fallbackNames()
	}
	complaint, hint := "undefined name", args.Hint(name, append(known, namesIn(t)...))
	instead, elsewhere := syntax.Counterpart(qualified(module, name))
	if module != "" {
		complaint = module + " has no"
	} else if meant, ok := foreignNames[name]; ok {
		instead, elsewhere = meant, true
	}
	if elsewhere {
		hint = fmt.Sprintf(" (%s)", instead)
	}
	return fmt.Sprintf("%s %q%s", complaint, name, cmp.Or(hint, keywordAdvice(module, name)))
}

// keywordAdvice says, in parentheses, what to write for a keyword of another tool that is used as a global name or
// as a kind of check. It is empty for other names.
func keywordAdvice(module, name string) string {
	if advice := foreign.AdviseName(name); advice != "" && module == "" {
		return " (if you mean the keyword of keepalived or HAProxy: " + advice + ")"
	}
	if module == "check" {
		return counterpart(name, []string{"check"})
	}
	return ""
}

// counterpart says, in parentheses, which of the known names stands for a keyword of another tool; empty if none does.
func counterpart(name string, known []string) string {
	if advice, fits := foreign.Advise(name, known); fits {
		return " (" + advice + ")"
	}
	return ""
}

// foreignNames are names from other languages, and fields without their table, with what to write
// here.
var foreignNames = map[string]string{
	"None": "Lua writes nil", "null": "Lua writes nil", "NULL": "Lua writes nil", "undefined": "Lua writes nil",
	"True": "Lua writes true", "False": "Lua writes false", "yes": "Lua writes true", "no": "Lua writes false", "off": "Lua writes false",
	"scheduler": `a field is written scheduler = "wrr"`, "forward": `a field is written forward = "nat"`,
	"weight": "a field is written weight = 1", "name": `a field is written name = "web"`,
}
