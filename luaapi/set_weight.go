package luaapi

import (
	"context"
	"math"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/args"
	"luavs/luaapi/vm"
)

// setWeight implements rs.weight = 3. The loop of the policy takes the weight
// (engine/control.go) and asks for a new decision; engine/plan makes changes of it, and
// ipvs.Client.Apply sends them to the kernel.
func (rs *realServer) setWeight(L *lua.LState, value lua.LValue) {
	weight, ok := args.Whole(roundWeight(value), 0, math.MaxInt32)
	if !ok {
		L.RaiseError("weight: want an integer from 0 to %d, got %s", math.MaxInt32, args.Show(value))
	}
	rs.rt.RequireActive(L, "weight")
	var err error
	vm.Wait(L, func(ctx context.Context) {
		err = rs.rt.Handle.SetWeight(ctx, rs.service, rs.dest.Addr, weight)
	})
	if err != nil {
		L.RaiseError("real_server %s: weight: %v", rs.dest.Addr, err)
	}
}

// roundWeight rounds a computed weight. It leaves any other value for the caller to reject.
func roundWeight(v lua.LValue) lua.LValue {
	if n, ok := v.(lua.LNumber); ok && n > 0 {
		return lua.LNumber(check.RoundWeight(float64(n)))
	}
	return v
}

// withRoundedWeight returns an item of a decision, or a copy of it if its weight has to be rounded.
func withRoundedWeight(item *lua.LTable) *lua.LTable {
	weight := item.RawGetString("weight")
	if roundWeight(weight) == weight {
		return item
	}
	rounded := &lua.LTable{Metatable: item.Metatable}
	item.ForEach(rounded.RawSet)
	rounded.RawSetString("weight", roundWeight(weight))
	return rounded
}
