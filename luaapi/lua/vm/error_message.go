package vm

import (
	"regexp"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// rewriteError corrects the text of an error in a call of fn. gopher-lua begins messages
// without a position with a space, and calls the first function of a thread "main chunk"
// or "(anonymous)".
func rewriteError(L *lua.LState, fn, v lua.LValue) lua.LValue {
	s, ok := v.(lua.LString)
	if !ok {
		return v
	}
	text := strings.TrimPrefix(string(s), " ")
	if strings.Contains(text, "bad argument #") {
		text = badArgument.ReplaceAllStringFunc(text, func(m string) string {
			parts := badArgument.FindStringSubmatch(m)
			name := parts[2]
			if strings.ContainsAny(name, " (") {
				name = functionName(L, fn)
			}
			return "bad argument #" + parts[1] + " to '" + name + "' ("
		})
	}
	return lua.LString(text)
}

// noFunction is gopher-lua's message for a call of a value that is not a function.
const noFunction = "attempt to call a non-function object"

var badArgument = regexp.MustCompile(`bad argument #(\d+) to (main chunk|corountine|\(anonymous\)|[^\s'(]+) \(`)

// functionName returns the global name of a function, such as "print" or "string.rep".
func functionName(L *lua.LState, fn lua.LValue) string {
	name := "?"
	L.G.Global.ForEach(func(k, v lua.LValue) {
		if v == fn {
			name = k.String()
		}
		if module, ok := v.(*lua.LTable); ok && module != L.G.Global {
			module.ForEach(func(key, v lua.LValue) {
				if v == fn {
					name = k.String() + "." + key.String()
				}
			})
		}
	})
	return name
}
