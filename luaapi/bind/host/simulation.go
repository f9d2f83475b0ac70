package host

import (
	"net/netip"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/lua/vm"
)

// This file reports facts about a simulated policy that cannot be seen from outside its VM: that it has had an error
// which its author did not raise, and that it depends on a response or on the state of a virtual server.
//
// A policy in production has no hooks, and the functions here then do nothing.

// SimulationHooks receive the facts. They are called with the VM lock held, and must not block.
type SimulationHooks struct {
	// Bug receives an error that was not raised by error, assert, try or must, and that the policy has not caught.
	Bug func(error)

	// Read receives the URL or the command of a call whenever the policy reads the content of its response.
	Read func(target string)

	// ReadStatus is called whenever the policy reads the status or the exit code of a response.
	ReadStatus func()

	// Touch receives the name of a virtual server whenever the policy reads its current state, or that of its servers.
	Touch func(service string)

	// Drain is called before the policy drains a server, or puts it in maintenance, without wait = true.
	Drain func(L *lua.LState, service ipvs.ServiceKey, server netip.AddrPort)
}

const hooksSlot vm.Slot[SimulationHooks] = "luavs.simhooks"

// AttachHooks makes h the hooks of the VM to which L belongs.
func AttachHooks(L *lua.LState, h *SimulationHooks) { hooksSlot.Set(L, h) }

// HooksOf returns the hooks of a VM, or nil.
func HooksOf(L *lua.LState) *SimulationHooks { return hooksSlot.Get(L) }

// ReportBug passes an error to the hooks of a VM.
func ReportBug(L *lua.LState, err error) {
	if h := HooksOf(L); h != nil {
		h.Bug(err)
	}
}

// ReportTouch calls [SimulationHooks.Touch] of a VM.
func ReportTouch(L *lua.LState, service string) {
	if h := HooksOf(L); h != nil {
		h.Touch(service)
	}
}

// ReportDrain calls [SimulationHooks.Drain] of a VM.
func ReportDrain(L *lua.LState, service ipvs.ServiceKey, server netip.AddrPort) {
	if h := HooksOf(L); h != nil {
		h.Drain(L, service, server)
	}
}

// statusFields are the fields of a response that say whether its call has succeeded.
var statusFields = []string{"ok", "status", "code"}

// WatchContent makes each read of the given fields of a response call [SimulationHooks.Read], and each read of its status
// [SimulationHooks.ReadStatus]. The response is a userdata whose metatable has a Go function as __index.
func WatchContent(L *lua.LState, response lua.LValue, target string, fields ...string) {
	h := HooksOf(L)
	if h == nil {
		return
	}
	object := response.(*lua.LUserData)
	shared := object.Metatable.(*lua.LTable)
	index := shared.RawGetString("__index").(*lua.LFunction)

	own := L.NewTable()
	shared.ForEach(own.RawSet)
	own.RawSetString("__index", L.NewFunction(func(L *lua.LState) int {
		switch field := lua.LVAsString(L.Get(2)); {
		case slices.Contains(fields, field):
			h.Read(target)
		case slices.Contains(statusFields, field):
			h.ReadStatus()
		}
		return index.GFunction(L)
	}))
	object.Metatable = own
}
