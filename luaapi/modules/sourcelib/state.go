package sourcelib

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/object"
)

// A State is a source of a virtual server as Lua code sees it.
type State struct {
	Name    string
	Servers int     // how many it lists
	Age     float64 // seconds since the last valid list; -1 before the first
	Problem string  // why the last list was not valid; empty if it was
}

// String is what tostring prints.
func (s State) String() string { return s.Name }

// States returns the value of vs.sources.
func States(L *lua.LState, v *model.ServiceView) lua.LValue {
	return object.List(L, v.Sources, func(s model.SourceView) lua.LValue {
		age := -1.0
		if !s.At.IsZero() {
			age = time.Since(s.At).Seconds()
		}
		return object.View(L, "source", State{Name: s.Name, Servers: s.Servers, Age: age, Problem: s.Problem})
	})
}
