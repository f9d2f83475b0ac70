package policy

import (
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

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
