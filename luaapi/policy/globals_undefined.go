package policy

import (
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// In standard Lua, a misspelt global variable or module field is silently nil. This file turns reading one into an
// error with a suggestion. Where a function takes the name of a module, "" stands for the global variables.

// rejectUndefined makes reading an undefined global variable, or an undefined field of a built-in module, raise a Lua
// error. It records the global variables that exist at this point in ld.predefined.
func (ld *loader) rejectUndefined(L *lua.LState) {
	L.G.Global.ForEach(func(name, v lua.LValue) {
		ld.predefined[name.String()] = v
		if module, ok := v.(*lua.LTable); ok && module != L.G.Global {
			raiseOnUndefined(L, module, name.String())
		}
	})
	meta := L.G.Global.Metatable.(*lua.LTable)
	meta.RawSetString("__index", L.NewFunction(ld.undefinedGlobal))
}

// raiseOnUndefined makes reading an undefined field of t raise a Lua error, in which t is called module. A table that
// already has a metatable is left alone, because it handles undefined fields itself.
func raiseOnUndefined(L *lua.LState, t *lua.LTable, module string) {
	if t.Metatable != lua.LNil {
		return
	}
	t.Metatable = L.SetFuncs(L.CreateTable(0, 2), map[string]lua.LGFunction{
		"__index": func(L *lua.LState) int { return readUndefined(L, t, module) },
	})
}

// raiseOnCall makes calling the module t raise a Lua error that recommends usage. The table must already have a
// metatable.
func raiseOnCall(L *lua.LState, t *lua.LTable, module, usage string) {
	meta := t.Metatable.(*lua.LTable)
	meta.RawSetString("__call", L.NewFunction(func(L *lua.LState) int {
		L.RaiseError("%s is not a function: write %s", module, usage)
		return 0
	}))
}

// readUndefined is the __index metamethod of t. It raises a Lua error unless [mayBeNil] allows the result nil.
func readUndefined(L *lua.LState, t *lua.LTable, module string) int {
	name := L.Get(2)
	if !mayBeNil(L, module, name) {
		L.RaiseError("%s", undefinedMessage(t, module, name.String()))
	}
	return 0
}

// undefinedGlobal is the __index metamethod of _G. In files loaded with require, it tries [moduleLoader.lua51Names] before
// it treats a name as undefined.
func (ld *loader) undefinedGlobal(L *lua.LState) int {
	name := L.Get(2)
	proto, _ := vm.Caller(L)
	isInRequiredFile := proto != nil && ld.modules.userFiles[proto.SourceName]
	if isInRequiredFile && !ld.rt.VM.Declared(name) {
		v := ld.modules.lua51Names(L).RawGet(name)
		if v != lua.LNil {
			L.Push(v)
			return 1
		}
	}
	return readUndefined(L, L.G.Global, "")
}

// mayBeNil reports whether the running Lua code should get nil for an undefined name instead of an error. That is the
// case if the policy has set the variable to nil, or if the code only tests whether the name exists. It is never the
// case if the code calls or indexes the value.
func mayBeNil(L *lua.LState, module string, name lua.LValue) bool {
	isGlobal := module == ""
	if isGlobal && vm.Of(L).Declared(name) {
		return true
	}
	proto, pc := vm.Caller(L)
	if proto == nil {
		return false
	}
	purpose := compile.PurposeOf(proto, pc)
	if purpose != compile.PassedOn {
		return purpose == compile.Tested
	}

	// The code stores the value or passes it on. That is allowed for an explicit lookup such as _G.x.
	if isGlobal && !compile.ReadsGlobal(proto, pc) {
		return true
	}
	// Indexing a string value, as in s.x, reaches the module string too, but is not a misspelt function of it.
	if module == "string" && compile.ReadsField(proto, pc) != module {
		return true
	}
	// Portable code reads names of other Lua versions into variables, and tests them later.
	_, isFromOtherLua := compile.Counterpart(qualified(module, name.String()))
	return isFromOtherLua
}

// qualified returns "module.name", or just the name for a global variable.
func qualified(module, name string) string {
	if module == "" {
		return name
	}
	return module + "." + name
}

// undefinedMessage returns the error message for an undefined name in the table t. If possible, it suggests what to
// write instead. Similar names come from the keys of t and from moreNames, which are valid but not yet in t.
func undefinedMessage(t *lua.LTable, module, name string, moreNames ...string) string {
	complaint := module + " has no"
	if module == "" {
		complaint = "undefined name"
	}

	advice := args.Hint(name, append(moreNames, namesIn(t)...))
	if equivalent, ok := compile.Counterpart(qualified(module, name)); ok {
		advice = " (" + equivalent + ")"
	}
	if equivalent, ok := foreignNames[name]; ok && module == "" {
		advice = " (" + equivalent + ")"
	}
	if advice == "" {
		advice = keywordAdvice(module, name)
	}
	return fmt.Sprintf("%s %q%s", complaint, name, advice)
}

// keywordAdvice returns a suffix for an error message if a keyword of keepalived or HAProxy was used as a global name
// or as a kind of check. It returns "" for other names.
func keywordAdvice(module, name string) string {
	if module == "check" {
		return keywordCounterpart(name, []string{"check"})
	}
	advice := args.AdviseName(name)
	if module != "" || advice == "" {
		return ""
	}
	return " (if you mean the keyword of keepalived or HAProxy: " + advice + ")"
}

// keywordCounterpart returns a suffix for an error message if name is a keyword of keepalived or HAProxy whose
// equivalent is among the known names. Otherwise it returns "".
func keywordCounterpart(name string, known []string) string {
	if advice, fits := args.Advise(name, known); fits {
		return " (" + advice + ")"
	}
	return ""
}

// foreignNames holds advice for undefined names that users often write: constants of other languages, and fields that
// lack their "=".
var foreignNames = map[string]string{
	"None":      "Lua writes nil",
	"null":      "Lua writes nil",
	"NULL":      "Lua writes nil",
	"undefined": "Lua writes nil",
	"True":      "Lua writes true",
	"yes":       "Lua writes true",
	"False":     "Lua writes false",
	"no":        "Lua writes false",
	"off":       "Lua writes false",
	"scheduler": `a field is written scheduler = "wrr"`,
	"forward":   `a field is written forward = "nat"`,
	"weight":    "a field is written weight = 1",
	"name":      `a field is written name = "web"`,
}
