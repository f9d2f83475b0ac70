package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
)

// enterWorld prepares the VM of a policy that runs in a simulation.
func (rt *runtime) enterWorld(L *lua.LState, world *host.World) {
	host.MarkSimulated(L)
	if world.Witness == nil {
		return
	}

	world.Witness.StoreReads(rt.storeReads)

	// An error during the load is reported by the load. The tasks of a replaced policy run for a moment longer, and
	// most of their calls raise errors then.
	filtered := *world.Witness
	filtered.Bug = func(err error) {
		if !rt.Loading.Load() && !rt.Handle.Over() {
			world.Witness.Bug(err)
		}
	}
	host.AttachHooks(L, &filtered)
}
