package policy

import (
	"context"
	"math"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/files/textfile"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/vm"
)

// setWeight implements the assignment rs.weight = 3. It passes the weight to the engine, which makes a new decision
// for the virtual server and applies that to the kernel.
func (rs *realServer) setWeight(L *lua.LState, value lua.LValue) {
	if quoted, isInteger := textfile.Integer(lua.LVAsString(value)); isInteger {
		value = lua.LNumber(quoted)
	}
	weight, ok := args.Whole(roundWeight(value), 0, math.MaxInt32)
	if !ok {
		// A fraction is tolerated, but the message is the same as for a declared weight, which must be an integer.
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

// roundWeight rounds a positive number to an integer, because a computed weight is often a fraction. It returns all
// other values unchanged. The caller must validate the result, which may still be too large, or infinite.
func roundWeight(v lua.LValue) lua.LValue {
	if n, ok := v.(lua.LNumber); ok && n > 0 {
		return lua.LNumber(check.RoundWeight(float64(n)))
	}
	return v
}

// withRoundedWeight applies [roundWeight] to the field weight of a table that a policy function has returned. If that
// changes the weight, it returns a copy, because the table belongs to the policy.
func withRoundedWeight(item *lua.LTable) *lua.LTable {
	weight := item.RawGetString("weight")
	rounded := roundWeight(weight)
	if rounded == weight {
		return item
	}
	clone := &lua.LTable{Metatable: item.Metatable}
	item.ForEach(clone.RawSet)
	clone.RawSetString("weight", rounded)
	return clone
}
