package policy

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
)

// useMocks prepares the VM of a policy that runs in a simulation.
func (rt *runtime) useMocks(L *lua.LState, mocks *host.Mocks) {
	host.MarkSimulated(L)
	if mocks.Witness == nil {
		return
	}

	// An error during the load is reported by the load. The tasks of a replaced policy run for a moment longer, and
	// most of their calls raise errors then.
	filtered := *mocks.Witness
	filtered.Bug = func(err error) {
		if !rt.Loading.Load() && !rt.Handle.Over() {
			mocks.Witness.Bug(err)
		}
	}
	host.AttachHooks(L, &filtered)
}
