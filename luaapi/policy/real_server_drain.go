package policy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A drain or a maintenance takes a server out of rotation regardless of its health. The engine calls either one an
// admin state ([model.AdminState]). Each admin state has an owner, so that one party cannot resume a server that
// another still keeps out.

// drainServer implements rs:drain(why [, options]) and rs:drain { why = ..., deadline = ... }. The Lua method returns
// true, or nil and an error message. For the option wait, see [realServer.markAndWait].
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

// defaultWaitKeep is the keep of a drain with wait = true, so that the work never hits the last server by accident.
var defaultWaitKeep = model.Reserve{Amount: 1}

// markAndWait implements rs:drain and rs:maintenance with wait = true; see [model.Handle.TakeOutAndWait]. It raises an
// error instead of returning one, because a caller that ignored the result would go on to stop a server with clients.
func (rs *realServer) markAndWait(L *lua.LState, method string, request adminStateRequest) int {
	if !work.IsListed(vm.Context(L)) {
		L.RaiseError("%s: wait = true works in jobs, handlers and tasks, but not in a check, a source or a policy function", method)
	}

	var err error
	vm.Wait(L, func(ctx context.Context) {
		conditions := model.DrainWait{
			Keep:             request.keep,
			IgnoresOperators: work.MandateOf(ctx).Covers(rs.service, rs.dest.Addr),
			Permit:           func() error { return rs.permitWork(ctx) },
		}
		err = rs.rt.Handle.TakeOutAndWait(ctx, rs.service, rs.dest.Addr, request.adminStateFor(ctx), conditions)
		if err == nil {
			rs.noteAdminState(ctx, request.adminState)
			work.NoteEffect(ctx)
		}
	})
	if err != nil {
		// A Go error as the value tells luavs test --faults that this is no bug of the policy.
		failure := fmt.Errorf("%s of %s in %v failed: %v", method, rs.name, rs.service, err)
		L.Error(&lua.LUserData{Value: failure, Metatable: lua.LNil}, 0)
	}
	L.Push(lua.LTrue)
	return 1
}

// permitWork returns an error if this director must not begin work on the server, however far its drain is.
func (rs *realServer) permitWork(ctx context.Context) error {
	rt := rs.rt
	if rt.Work.IsStopping() {
		// The stop would cut the work off within a minute, and leave the server out.
		rt.Work.InterruptForStop(ctx, "the work on "+rs.name+" had not begun")
		return errors.New("LuaVS is stopping")
	}

	// Any director of a cluster may wait, because remedies, rolls and leader.run each elect a leader of their own.
	if rt.Elections().IsCluster() {
		if rt.Candidate.Group.IsAlone() {
			return errors.New("this director is not connected to etcd, so its drain does not reach the others")
		}
		return nil
	}
	vip := rt.Elections().Query(ctx, rt.electionName(servicesJob)).BackupOf(rs.service)
	if vip != "" {
		return fmt.Errorf("this director is a backup of %s, so another one has the clients; "+
			"unless it has just failed over, give the job once = true, or test vs.in_charge", vip)
	}
	return nil
}

// resumeServer implements rs:resume(why [, options]) and rs:resume { why = ..., owner = ..., all = ... }, which end drains
// and maintenance. The Lua method returns true, or nil and an error message. If other owners still keep the server out
// of rotation, true is followed by a message that names them.
func resumeServer(L *lua.LState, rs *realServer) int {
	rs.rt.RequireActive(L, "resume")
	request := readResumption(L, rs)

	var remaining []model.AdminState
	resultCount := rs.change(L, "resume", func(ctx context.Context) (err error) {
		// This takes the server off the list of those that the task would leave out of rotation if it were cancelled.
		const needsResume = false
		work.NoteServer(ctx, rs.describeInService(), needsResume)
		remaining, err = rs.rt.Handle.ResumeAdminStates(ctx, rs.service, rs.dest.Addr, request)
		return err
	})

	// A caller that names an owner expects that other owners may remain, and needs no warning.
	if request.Owner == "" {
		rs.rt.resumeWarnings.report(rs, remaining, request.Where)
	}
	if len(remaining) == 0 {
		return resultCount
	}
	L.Push(lua.LString("still kept out by " + describeHolders(remaining)))
	return resultCount + 1
}

// readResumption reads the arguments of rs:resume.
func readResumption(L *lua.LState, rs *realServer) model.Resumption {
	request := readReasonAndOptions(L, "resume", readResumeFields)
	mandate := work.MandateOf(vm.Context(L))
	request.OwnOnly = !mandate.Covers(rs.service, rs.dest.Addr)
	// A method that is passed directly to pcall or spawn has no calling line.
	if at := host.Here(L); at.Line > 0 {
		request.Where = at.String()
	}
	return request
}

func readResumeFields(f *args.Fields) model.Resumption {
	request := model.Resumption{
		Why:   textfmt.OneLine(f.String("why", "")),
		Owner: readOwner(f),
		All:   f.Bool("all", false),
	}
	if request.All && request.Owner != "" {
		f.Mistake("all", "it ends the drains of all owners, so it cannot be combined with owner")
	}
	return request
}

// maxNamedHolders limits how many owners a message names.
const maxNamedHolders = 3

// describeHolders lists the owners of drains and maintenance with their reasons, as in "operator (bad disk)". It
// returns "" if there are none.
func describeHolders(adminStates []model.AdminState) string {
	var holders []string
	for _, m := range adminStates {
		holders = append(holders, string(m.Owner)+" ("+m.WhyText()+")")
	}
	return textfmt.ShortList(holders, maxNamedHolders, ", ")
}

// resumeWarnings suppresses repeated warnings about servers that stay out of rotation after rs:resume, since a job may
// repeat that call every few seconds. The VM lock guards it.
type resumeWarnings struct {
	// holders has the result of [describeHolders] that was last logged for each server.
	holders map[serverInService]string
}

// A serverInService identifies a real server within one virtual server.
type serverInService struct {
	service ipvs.ServiceKey
	addr    netip.AddrPort
}

// report warns that a server stays out of rotation after the rs:resume at the position where. It logs nothing if no
// admin states remain, or the same as in the last warning.
func (w *resumeWarnings) report(rs *realServer, remaining []model.AdminState, where string) {
	holders := describeHolders(remaining)
	key := serverInService{service: rs.service, addr: rs.dest.Addr}
	if holders == "" {
		delete(w.holders, key)
		return
	}
	if w.holders[key] == holders {
		return
	}

	if w.holders == nil {
		w.holders = map[serverInService]string{}
	}
	w.holders[key] = holders
	rs.rt.Log().Warn("resumed server stays out of rotation",
		"service", rs.service, "server", rs.dest.Addr, "owners", holders, "at", where, "advice", resumeAdvice(remaining))
}

// resumeAdvice says how a policy can end the admin states that a resume has left.
func resumeAdvice(remaining []model.AdminState) string {
	isOfWindow := func(m model.AdminState) bool { return m.Owner.Kind() == model.OwnerWindow }
	if slices.ContainsFunc(remaining, isOfWindow) {
		return "no resume overrides a window; wait for its end, or edit it"
	}
	isOfClosure := func(m model.AdminState) bool { return m.Owner.Kind() == model.OwnerClosure }
	if slices.ContainsFunc(remaining, isOfClosure) {
		return "no resume overrides a closure; the server returns when its virtual server is reopened"
	}
	return "to end what others have set too, call rs:resume { all = true }"
}
