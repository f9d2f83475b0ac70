package policy

import (
	"cmp"
	"context"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// closeService implements vs:close(why [, options]) and vs:close { why = ..., duration = ... }. The Lua method returns
// true, or nil and an error message.
func closeService(L *lua.LState, vs *virtualServer) int {
	const method = "close"
	vs.rt.RequireActive(L, method)
	adminState := readReasonAndOptions(L, method, readReasonAndTimes)
	request := func(ctx context.Context) error {
		if err := vs.rt.Handle.Close(ctx, vs.key, adminState); err != nil {
			return err
		}
		needsReopening := adminState.Expires.IsZero()
		work.NoteServer(ctx, vs.describeAllServers(), needsReopening)
		return nil
	}
	return vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
}

// reopenService implements vs:reopen(), which ends only the closure of vs:close. The Lua method returns true, followed by
// a message if an operator or a window still closes the virtual server.
func reopenService(L *lua.LState, vs *virtualServer) int {
	const method = "reopen"
	vs.rt.RequireActive(L, method)
	var remaining *model.Closure
	request := func(ctx context.Context) (err error) {
		const needsReopening = false
		work.NoteServer(ctx, vs.describeAllServers(), needsReopening)
		remaining, err = vs.rt.Handle.Reopen(ctx, vs.key)
		return err
	}
	resultCount := vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
	if remaining == nil {
		return resultCount
	}
	L.Push(lua.LString("still closed by " + cmp.Or(remaining.By, "an operator")))
	return resultCount + 1
}

// describeAllServers identifies a closure in the list of what a job or handler would leave out of rotation if it were
// cancelled; see [work.NoteServer].
func (vs *virtualServer) describeAllServers() string { return "every server in " + vs.key.String() }

// isClosed implements vs.closed. It stays true while the virtual server is reopening, so that code which stands aside
// for a closure does not take the wait for the first checks for an outage. Only a policy function sees the end
// immediately, because it has to select the servers that end that wait.
func isClosed(L *lua.LState, vs *virtualServer) lua.LValue {
	v := vs.current(L)
	standsAside := v.Reopening && !work.IsOfPolicyFunction(vm.Context(L))
	return lua.LBool(v.Closure != nil || standsAside)
}
