package luaapi

import (
	"context"
	"path/filepath"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/internal/charge"
	"luavs/luaapi/sharing"
	"luavs/luaapi/vm"
)

// elections returns who is in charge for a job of the policy, such as "rolls". Within leader.run, the cluster has already
// chosen this director.
func (rt *runtime) elections(L *lua.LState, job string) (results charge.Results) {
	if charge.IsCluster(rt.Host) && sharing.IsLeading(vm.Context(L)) {
		return charge.Results{Leader: charge.Answer{Place: charge.Here, Basis: charge.Cluster}}
	}
	vm.Wait(L, func(ctx context.Context) { results = charge.Ask(ctx, rt.Host, rt.jobName(job)) })
	return results
}

// jobName returns the name under which a cluster elects the leader of a job. Directors of different versions must agree on it.
func (rt *runtime) jobName(job string) string {
	return checks.OneLine(job + " of " + filepath.Base(rt.Name))
}

// inCharge implements vs.in_charge.
func inCharge(L *lua.LState, vs *virtualServer) lua.LValue {
	vs.current(L) // raises an error while the policy loads
	return lua.LBool(vs.rt.elections(L, "virtual servers").For(vs.key).Place == charge.Here)
}
