package policy

import (
	"cmp"
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
)

// A drain or a maintenance takes a server out of rotation regardless of its health. The engine calls either one an
// admin state ([model.AdminState]). Each admin state has an owner, so that one party cannot resume a server that
// another still keeps out.

// drainServer implements rs:drain(why [, options]) and rs:drain { why = ..., deadline = ... }. The Lua method returns
// true, or nil and an error message. For the option wait, see real_server_wait.go.
func drainServer(L *lua.LState, rs *realServer) int {
	return rs.adminState(L, "drain", model.AdminDrain)
}

// maintainServer implements rs:maintenance, which has the same arguments and results as rs:drain.
func maintainServer(L *lua.LState, rs *realServer) int {
	return rs.adminState(L, "maintenance", model.AdminMaintenance)
}

// adminState sets a drain or a maintenance on the server, as the arguments of the Lua method describe it.
func (rs *realServer) adminState(L *lua.LState, method string, kind model.AdminKind) int {
	rs.rt.RequireActive(L, method)
	request := readReasonAndOptions(L, method, readAdminStateFields)
	request.adminState.Kind = kind
	// A maintenance is how code removes a server that must not serve, whatever is left.
	if request.lacksKeep && kind == model.AdminDrain {
		request.keep = cmp.Or(rs.rt.keeps[rs.service], request.keep)
	}
	if request.waits {
		return rs.markAndWait(L, method, request)
	}

	host.ReportDrain(L, rs.service, rs.dest.Addr)
	setAdminState := func(ctx context.Context) error {
		if err := rs.rt.Handle.TakeOutKeeping(ctx, rs.service, rs.dest.Addr, request.adminStateFor(ctx), request.keep); err != nil {
			return err
		}
		rs.noteAdminState(ctx, request.adminState)
		return nil
	}
	act := misuse.Action(func(L *lua.LState) int { return rs.change(L, method, setAdminState) })
	return act(L)
}

// noteAdminState records that the work of a context has taken the server out.
func (rs *realServer) noteAdminState(ctx context.Context, adminState model.AdminState) {
	// The admin states of a remedy are released automatically if its run is cancelled.
	needsResume := adminState.Expires.IsZero() && !isRepair(ctx)
	work.NoteServer(ctx, rs.describeInService(), needsResume)
}

// isRepair reports whether a context belongs to the function of a remedy.
func isRepair(ctx context.Context) bool {
	run := model.RunOf(ctx)
	return run != nil && run.Kind == model.RunRepair
}

// describeInService names the server and its virtual server. It identifies the server in the list of those that a job
// or handler would leave out of rotation if it were cancelled; see [work.NoteServer].
func (rs *realServer) describeInService() string {
	return fmt.Sprintf("%v in %v", rs.dest.Addr, rs.service)
}

// A adminStateRequest holds the arguments of rs:drain or rs:maintenance.
type adminStateRequest struct {
	adminState model.AdminState

	// keep is how many servers must stay in rotation. The request fails if it would leave fewer.
	keep model.Reserve

	// lacksKeep is true if the call has no option keep.
	lacksKeep bool

	// waits is true if the call returns only when the server has drained.
	waits bool
}

// adminStateFor returns the admin state that the work of a context requests.
func (r adminStateRequest) adminStateFor(ctx context.Context) model.AdminState {
	adminState := r.adminState
	if isRepair(ctx) {
		adminState.Owner = cmp.Or(adminState.Owner, model.OwnerRemedy)
	}
	return adminState
}

// readReasonAndOptions reads the arguments of a method such as rs:drain, which are a reason, a table, or both.
func readReasonAndOptions[T any](L *lua.LState, method string, readFields func(*args.Fields) T) T {
	first := L.CreateTable(0, 1)
	switch v := L.Get(2).(type) {
	case lua.LString:
		first.RawSetString("why", v)
	case *lua.LTable:
		first = v
	case *lua.LNilType:
	default:
		L.RaiseError(`%s: want a reason, or a table such as { why = "new kernel" }, got %s`,
			method, args.Show(v))
	}
	const optionsArgument = 3
	return misuse.ReadWithOptions(L, method, first, optionsArgument, readFields)
}

// readReasonAndTimes reads the fields why, deadline and duration.
func readReasonAndTimes(f *args.Fields) model.AdminState {
	adminState := model.AdminState{Why: textfmt.OneLine(f.String("why", ""))}
	if f.Has("deadline") {
		adminState.Until = time.Now().Add(f.Duration("deadline", 0, 0))
	}
	if f.Has("duration") {
		adminState.Expires = time.Now().Add(f.Duration("duration", 0, time.Millisecond))
	}
	return adminState
}

func readAdminStateFields(f *args.Fields) adminStateRequest {
	adminState := readReasonAndTimes(f)
	adminState.Owner = readOwner(f)
	adminState.Grace = f.Duration("grace", 0, 0)
	adminState.Sessions = f.Bool("sessions", false)
	request := adminStateRequest{adminState: adminState, keep: readKeep(f), waits: f.Bool("wait", false)}
	request.lacksKeep = !f.Has("keep")
	if request.waits && request.lacksKeep {
		request.keep = defaultWaitKeep
	}
	return request
}

// readKeep reads how many servers a drain must leave in rotation, as in keep = 2 or keep = "50%".
func readKeep(f *args.Fields) model.Reserve {
	v := f.Value("keep")
	if v == lua.LNil {
		return model.Reserve{}
	}
	keep, err := model.ParseReserve(v.String())
	if err != nil {
		f.Mistake("keep", "%v, got %s", err, args.Show(v))
	}
	return keep
}

// readOwner reads the field owner, and returns "" if it is not set.
func readOwner(f *args.Fields) model.Owner {
	if !f.Has("owner") {
		return ""
	}
	return model.OwnerPolicy.Named(readOwnerName(f, "owner", "unnamed"))
}

// readOwnerName reads a field whose value becomes part of a [model.Owner], and returns def if the field is not set.
func readOwnerName(f *args.Fields, field, def string) string {
	name := f.String(field, def)
	if !isOneLineName(name) || len(name) > model.MaxOwnerName {
		f.Mistake(field, `want a name on one line with 1 to %d bytes, such as "backup"`, model.MaxOwnerName)
	}
	return name
}

// ownerList implements rs.owners, the list of those who have drained the server or put it in maintenance.
func ownerList(L *lua.LState, rs *realServer) lua.LValue {
	var owners []model.Owner
	if sv := rs.current(L); sv != nil {
		owners = sv.Owners()
	}
	return object.List(L, owners, func(o model.Owner) lua.LValue { return lua.LString(o) })
}

// change is [virtualServer.change] for a method of a real server that returns true on success.
func (rs *realServer) change(L *lua.LState, method string, request func(context.Context) error) int {
	vs := &virtualServer{rt: rs.rt, key: rs.service}
	return vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
}

// readDrain reads how long the connections of a removed server may stay, as in drain = "5m" or drain = { deadline =
// "5m" }. It returns def if the field is not set.
func readDrain(f *args.Fields, def time.Duration) time.Duration {
	if _, ok := f.Value("drain").(*lua.LTable); !ok {
		return f.Duration("drain", def, 0)
	}
	sub := f.Sub("drain")
	if !sub.Has("deadline") {
		sub.Mistake("", `want how long connections may stay, as in drain = "5m" or drain = { deadline = "5m" }`)
	}
	return sub.Duration("deadline", def, 0)
}
