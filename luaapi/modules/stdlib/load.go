package stdlib

import (
	"errors"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/bytecode"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
)

// Load implements load(text [, name [, mode [, env]]]) of Lua 5.2: a function that runs the text
// with env as its global variables, or nil and the mistake. Instead of the text, a function can
// return its parts. The text has the limits of the policy.
func Load(L *lua.LState) int {
	text := loadedText(L)
	name := object.TextOr(L, 2, "load", text)
	env := L.G.Global
	if L.Get(4) != lua.LNil {
		env = L.CheckTable(4)
	}
	vm.Work(L, 4*len(text))
	chunk, err := compile.ParseFunction(chunkName(name), []byte(text))
	if err != nil {
		var all compile.Errors
		if errors.As(err, &all) {
			err = all[0]
		}
		L.Push(lua.LNil)
		L.Push(lua.LString(err.Error()))
		return 2
	}
	L.Push(Instantiate(L, chunk, env))
	return 1
}

// Instantiate returns the function for a result of [compile.ParseFunction], with env as its global variables.
func Instantiate(L *lua.LState, chunk *compile.Chunk, env *lua.LTable) *lua.LFunction {
	L.Push(L.NewFunctionFromProto(chunk.Proto()))
	L.Push(L.G.Global.RawGetString(bytecode.ConcatName))
	L.Call(1, 1)
	f := L.Get(-1).(*lua.LFunction)
	L.Pop(1)
	f.Env = env
	return f
}

// loadedText returns the first argument of load.
func loadedText(L *lua.LState) string {
	if text, ok := L.Get(1).(lua.LString); ok {
		return string(text)
	}
	f, ok := L.Get(1).(*lua.LFunction)
	if !ok {
		L.RaiseError("load: want a string, or a function that returns its parts, got %s", args.Show(L.Get(1)))
	}
	var text strings.Builder
	for text.Len() <= compile.MaxSize {
		L.Push(f)
		L.Call(0, 1)
		part, _ := L.Get(-1).(lua.LString)
		L.Pop(1)
		if part == "" {
			break
		}
		text.WriteString(string(part))
	}
	return text.String()
}

// shownText is how much of a text Lua 5.1 shows as its name.
const shownText = 43

// chunkName returns the name of a loaded text in messages, like Lua 5.1.
func chunkName(name string) string {
	if strings.HasPrefix(name, "=") || strings.HasPrefix(name, "@") {
		return name[1:]
	}
	line, _, more := strings.Cut(name, "\n")
	if len(line) > shownText {
		line, more = line[:shownText], true
	}
	if more {
		line += "..."
	}
	return `[string "` + line + `"]`
}
