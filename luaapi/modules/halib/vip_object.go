package halib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/object"
)

// A VIP is what vrrp and announce return.
type VIP struct {
	Name string
	Set  *vrrp.Set // nil outside the daemon
}

func (v VIP) status() vrrp.Status {
	if v.Set == nil {
		return vrrp.Status{Name: v.Name, State: vrrp.Backup}
	}
	return v.Set.StatusOf(v.Name)
}

// VIPClass returns the class of a [VIP].
func VIPClass() *object.Class[VIP] {
	return &object.Class[VIP]{
		Name: "vip",
		Fields: map[string]func(*lua.LState, VIP) lua.LValue{
			"name":   func(_ *lua.LState, v VIP) lua.LValue { return lua.LString(v.Name) },
			"state":  func(_ *lua.LState, v VIP) lua.LValue { return lua.LString(v.status().State) },
			"reason": func(_ *lua.LState, v VIP) lua.LValue { return lua.LString(v.status().Reason) },
			"fit":    func(_ *lua.LState, v VIP) lua.LValue { return lua.LBool(v.status().Fit) },
			"unfit":  func(_ *lua.LState, v VIP) lua.LValue { return lua.LBool(v.status().Unfit != "") },

			"priority":      func(_ *lua.LState, v VIP) lua.LValue { return lua.LNumber(v.status().FitPriority) },
			"base_priority": func(_ *lua.LState, v VIP) lua.LValue { return lua.LNumber(v.status().BasePriority) },
			"stopping":      func(_ *lua.LState, v VIP) lua.LValue { return lua.LBool(v.status().Stopping) },
		},
		Equal: func(a, b VIP) bool { return a == b },
		Print: func(v VIP) string { return v.Name },
	}
}
