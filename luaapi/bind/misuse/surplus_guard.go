package misuse

import (
	"fmt"

	lua "github.com/yuin/gopher-lua"
)

// Guard returns a function that behaves as the given one, and reports surplus arguments. Name is its name in the
// editor definitions, such as "on" or "http.get". For a module, Guard replaces the functions in it. It returns other
// values unchanged.
func Guard(L *lua.LState, name string, v lua.LValue) lua.LValue {
	w := watcherOf(L)
	module, isModule := v.(*lua.LTable)
	if !isModule {
		return w.guard(L, keyOf(name), v)
	}
	module.ForEach(func(field, v lua.LValue) {
		module.RawSet(field, w.guard(L, signatureKey{owner: name, name: field.String()}, v))
	})
	return module
}

// GuardMethod is [Guard] for a method.
func GuardMethod(L *lua.LState, class, name string, method lua.LValue) lua.LValue {
	return watcherOf(L).guard(L, methodKey(class, name), method)
}

func (w *watcher) guard(L *lua.LState, key signatureKey, v lua.LValue) lua.LValue {
	f, isFunction := v.(*lua.LFunction)
	if w == nil || !isFunction {
		return v
	}
	parameters, isKnown := w.signatures[key]
	if !isKnown {
		return v
	}
	return limited(L, key, parameters, f, func(L *lua.LState, why string) {
		if key.isCalledByName(L) {
			w.report(L, key.String(), why)
		}
	})
}

// LimitArguments is [Guard] for a function that has no name in the editor definitions, because another function returns it.
// The policy may give it any name, so a call under another one gets a warning, although it may be that of a callback.
func LimitArguments(L *lua.LState, name string, parameters int, f *lua.LFunction) *lua.LFunction {
	w, key := watcherOf(L), keyOf(name)
	return limited(L, key, parameters, f, func(L *lua.LState, why string) {
		if w != nil && key.isCalledByName(L) {
			w.report(L, name, why)
		} else {
			Ignore(L, name, why)
		}
	})
}

// limited returns a function that calls f, and before that onSurplus if the policy has written too many arguments.
func limited(
	L *lua.LState, key signatureKey, parameters int, f *lua.LFunction, onSurplus func(L *lua.LState, why string),
) *lua.LFunction {
	if !f.IsG {
		f = callerOf(L, f)
	}
	lastUsed := parameters
	if key.isMethod {
		lastUsed++ // The object comes first.
	}
	guarded, run := *f, f.GFunction // The copy keeps the upvalues.
	guarded.GFunction = func(L *lua.LState) int {
		hasSurplus := L.GetTop() > lastUsed && isWritten(L, lastUsed+1, L.GetTop())
		if hasSurplus {
			onSurplus(L, describeLimit(parameters))
		}
		return run(L)
	}
	return &guarded
}

// callerOf returns a Go function that calls a Lua function. That is an upvalue, so that it counts as memory of the VM.
func callerOf(L *lua.LState, f *lua.LFunction) *lua.LFunction {
	return L.NewClosure(func(L *lua.LState) int {
		L.Insert(f, 1)
		L.Call(L.GetTop()-1, lua.MultRet)
		return L.GetTop()
	}, f)
}

// CodeOf returns the Lua code of a function, whether it is guarded or not. It returns nil for one written in Go.
func CodeOf(f *lua.LFunction) *lua.FunctionProto {
	if f.IsG && len(f.Upvalues) == 1 {
		if called, isFunction := f.Upvalues[0].Value().(*lua.LFunction); isFunction {
			return called.Proto
		}
	}
	return f.Proto
}

func describeLimit(parameters int) string {
	switch parameters {
	case 0:
		return "takes no arguments"
	case 1:
		return "takes only 1 argument"
	}
	return fmt.Sprintf("takes only %d arguments", parameters)
}
