package luaapi

import (
	"cmp"
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/object"
)

// drainServer implements rs:drain(why [, options]) and rs:drain { why = ..., deadline = ... }.
// It returns true, or nil and a reason.
func drainServer(L *lua.LState, rs *realServer) int {
	return rs.mark(L, "drain", engine.MarkDrain)
}

// maintainServer implements rs:maintenance, with the arguments of rs:drain.
func maintainServer(L *lua.LState, rs *realServer) int {
	return rs.mark(L, "maintenance", engine.MarkMaintenance)
}

// mark requests a drain or maintenance of the server.
func (rs *realServer) mark(L *lua.LState, method string, kind engine.MarkKind) int {
	rs.rt.RequireActive(L, method)
	m, keep := readMark(L, method)
	m.Kind = kind
	return rs.change(L, method, func(ctx context.Context) error {
		r, isRepair := ctx.Value(inRemedy{}).(repair)
		if isRepair {
			m.Owner = cmp.Or(m.Owner, model.OwnerRemedy)
			err := r.noteMark(rs, m.Owner) // a full store must not prevent the drain
			if !rs.rt.Handle.Over() {
				rs.rt.LogResult(func() string { return "saving the drain of a remedy" }, err)
			}
		}
		if err := rs.rt.Handle.MarkKeeping(ctx, rs.service, rs.dest.Addr, m, keep); err != nil {
			return err
		}
		rs.noteOut(ctx, m.Expires.IsZero() && !isRepair)
		return nil
	})
}

// noteOut notes whether the server would stay out of rotation if the calling work were cancelled.
func (rs *realServer) noteOut(ctx context.Context, staysOut bool) {
	work.NoteServer(ctx, fmt.Sprintf("%v in %v", rs.dest.Addr, rs.service), staysOut)
}

// A markRequest is what the arguments of rs:drain and rs:maintenance ask for.
type markRequest struct {
	mark engine.Mark
	keep model.Reserve
}

// readMark reads the arguments of rs:drain and rs:maintenance: a reason, a table, or both.
func readMark(L *lua.LState, method string) (engine.Mark, model.Reserve) {
	first := L.CreateTable(0, 1)
	switch v := L.Get(2).(type) {
	case lua.LString:
		first.RawSetString("why", v)
	case *lua.LTable:
		first = v
	case *lua.LNilType:
	default:
		L.RaiseError(`%s: want a reason, or a table such as { why = "new kernel", deadline = "5m" }, got %s`, method, args.Show(v))
	}
	request := surplus.ReadWithOptions(L, method, first, 3, readMarkFields)
	return request.mark, request.keep
}

func readMarkFields(f *args.Fields) markRequest {
	m := engine.Mark{Why: checks.OneLine(f.String("why", "")), Owner: readOwner(f), Grace: f.Duration("grace", 0, 0)}
	if f.Has("deadline") {
		m.Until = time.Now().Add(f.Duration("deadline", 0, 0))
	}
	if f.Has("duration") {
		m.Expires = time.Now().Add(f.Duration("duration", 0, time.Millisecond))
	}
	return markRequest{mark: m, keep: readKeep(f)}
}

// readKeep reads keep = 2 or keep = "50%".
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

// readOwner reads the field owner. It returns "" if there is none.
func readOwner(f *args.Fields) model.Owner {
	if !f.Has("owner") {
		return ""
	}
	return model.OwnerPolicy.Named(readOwnerName(f, "owner", "unnamed"))
}

// readOwnerName reads a name that becomes part of an owner.
func readOwnerName(f *args.Fields, field, def string) string {
	name := f.String(field, def)
	if name == "" || len(name) > model.MaxOwnerName || name != checks.OneLine(name) {
		f.Mistake(field, `want a name on one line with 1 to %d bytes, such as "backup"`, model.MaxOwnerName)
	}
	return name
}

// ownerList implements rs.owners.
func ownerList(L *lua.LState, rs *realServer) lua.LValue {
	var owners []model.Owner
	if sv := rs.current(L); sv != nil {
		owners = sv.Owners()
	}
	return object.List(L, owners, func(o model.Owner) lua.LValue { return lua.LString(o) })
}

// change has the engine change the server. It returns true to Lua, or nil and a reason.
func (rs *realServer) change(L *lua.LState, method string, request func(context.Context) error) int {
	vs := &virtualServer{rt: rs.rt, key: rs.service}
	return vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
}

// readDrain reads drain = "5m" or drain = { deadline = "5m" }; def is the default.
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

// validateDrain notes a drain time for services whose connections LuaVS never waits for.
func (ld *loader) validateDrain(d *declaredService) {
	spec := d.service.Spec
	if engine.Drains(spec) {
		return
	}
	const text = `field "drain": connections of %s are not drained, its servers are removed immediately; leave out drain`
	of := spec.Protocol.String()
	if spec.OnePacket {
		of = "a one-packet service"
	}
	if d.service.Drain > 0 {
		ld.note(d.at, []string{"drain"}, text, of)
	}
	for i, rs := range d.servers {
		if drain := d.service.Servers[i].Drain; drain > 0 && drain != d.service.Drain {
			ld.note(rs.at, []string{"drain"}, text, of)
		}
	}
}
