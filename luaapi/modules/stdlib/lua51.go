package stdlib

import (
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/lua/bytecode"
	"luavs/luaapi/lua/vm"
)

// Lua51 returns global variables of Lua 5.1 that libraries take for granted, reduced to what stays inside
// the policy. loaded becomes package.loaded.
func Lua51(L *lua.LState, loaded *lua.LTable) *lua.LTable {
	all := L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"loadstring": Load, "setfenv": setfenv, "getfenv": getfenv})

	pkg := L.NewTable()
	pkg.RawSetString("config", lua.LString("/\n;\n?\n!\n-"))
	pkg.RawSetString("path", lua.LString("./?.lua;./?/init.lua"))
	pkg.RawSetString("loaded", loaded)
	all.RawSetString("package", pkg)

	output := L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"write": func(L *lua.LState) int { return write(L, 2) },
		"flush": func(*lua.LState) int { return 0 }, // nothing is buffered
	})
	io := L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"write": func(L *lua.LState) int { return write(L, 1) }})
	io.RawSetString("stdout", output)
	io.RawSetString("stderr", output)
	all.RawSetString("io", io)

	all.RawSetString("debug", L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"traceback": traceback}))
	return all
}

// write prints the arguments from first on as one line.
func write(L *lua.LState, first int) int {
	var line strings.Builder
	for i := first; i <= L.GetTop() && line.Len() < vm.MaxString; i++ {
		line.WriteString(L.CheckString(i))
	}
	if text := strings.TrimSuffix(line.String(), "\n"); text != "" {
		L.Push(L.GetGlobal("print"))
		L.Push(lua.LString(text))
		L.Call(1, 0)
	}
	L.SetTop(1) // the file, or a true value
	return 1
}

// traceback implements debug.traceback([message [, level]]), for the 20 innermost calls.
func traceback(L *lua.LState) int {
	text := "stack traceback:"
	if message := L.Get(1); lua.LVCanConvToString(message) {
		text = message.String() + "\n" + text
	} else if message != lua.LNil {
		L.SetTop(1)
		return 1
	}
	for level := range 20 {
		if at := L.Where(max(1, L.OptInt(2, 1)) + level); at != "" {
			text += "\n\t" + at
		}
	}
	L.Push(lua.LString(text))
	return 1
}

// setfenv implements setfenv(function or level, env). Compiled code finds the operator .. among its global
// variables, so the function gets a table with that alone, which passes all else on to env.
func setfenv(L *lua.LState) int {
	f, env := functionAt(L), L.CheckTable(2)
	if f.IsG {
		L.RaiseError("setfenv: cannot change the environment of a function of LuaVS")
	}
	meta := L.CreateTable(0, 2)
	meta.RawSetString("__index", env)
	meta.RawSetString("__newindex", env)
	f.Env = L.CreateTable(0, 2)
	f.Env.RawSetString(bytecode.ConcatName, L.G.Global.RawGetString(bytecode.ConcatName))
	f.Env.RawSetString(givenEnv, env)
	f.Env.Metatable = meta
	L.Push(f)
	return 1
}

// givenEnv is where setfenv keeps its argument. No variable can have this name.
const givenEnv = "(env)"

func getfenv(L *lua.LState) int {
	f := functionAt(L)
	if f.IsG {
		L.Push(L.G.Global)
	} else if given := f.Env.RawGetString(givenEnv); given != lua.LNil {
		L.Push(given)
	} else {
		L.Push(f.Env)
	}
	return 1
}

// functionAt returns the first argument, or the function that runs at that level of the call stack.
func functionAt(L *lua.LState) *lua.LFunction {
	if f, ok := L.Get(1).(*lua.LFunction); ok {
		return f
	}
	level := L.OptInt(1, 1)
	call, ok := L.GetStack(level)
	if !ok || level < 0 {
		L.ArgError(1, "invalid level")
	}
	f, _ := L.GetInfo("f", call, lua.LNil) // fails only for other letters
	return f.(*lua.LFunction)
}
