package policy

import (
	"context"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/internal/textfmt"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/halib"
)

// servicesJob is the job of the director that is in charge of the virtual servers. Without a vrrp, it also decides on
// alerts.
const servicesJob = "virtual servers"

// elections finds out which director is in charge of a job of the policy, such as "rolls", so that the job does not run
// on several directors. That is the leader of the cluster, or else the VRRP master, or else this director.
func (rt *runtime) elections(L *lua.LState, job string) leadership.Results {
	// Code inside leader.run needs no second election, because the cluster has already chosen this director to run it.
	if rt.Elections().IsCluster() && halib.IsLeading(vm.Context(L)) {
		return leadership.Results{Leader: leadership.Result{Location: leadership.Here, Basis: leadership.Cluster}}
	}

	var results leadership.Results
	vm.Wait(L, func(ctx context.Context) { results = rt.Elections().Query(ctx, rt.electionName(job)) })
	return results
}

// electionName returns the name under which a cluster elects the leader for a job. The format must not change, because
// directors that run different versions of LuaVS have to take part in the same election. Files of one name have
// their elections in common, which only gives them the same leader.
func (rt *runtime) electionName(job string) string {
	return textfmt.OneLine(job + " of " + filepath.Base(rt.Name))
}

// inCharge implements vs.in_charge, which is true on the one director that is in charge of the virtual server.
func inCharge(L *lua.LState, vs *virtualServer) lua.LValue {
	vs.requireRunning(L)
	answer := vs.rt.elections(L, servicesJob).For(vs.key)
	return lua.LBool(answer.Location == leadership.Here)
}

// requireRunning raises a Lua error if the virtual server has no state: the policy is loading, or has removed it.
func (vs *virtualServer) requireRunning(L *lua.LState) { vs.current(L) }
