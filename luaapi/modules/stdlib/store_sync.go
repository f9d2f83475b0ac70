package stdlib

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// storeSyncTimeout is the longest that a slow disk can delay a call.
const storeSyncTimeout = time.Second

// awaitOwnWrites waits until what the policy's jobs, handlers and tasks have stored is on the disk. It precedes each call
// that can change something outside LuaVS, so that a crash cannot keep the effect and lose the policy's record of it.
// Checks, sources and policy functions never wait here.
func awaitOwnWrites(L *lua.LState) {
	work.AwaitWrites(vm.Context(L), func() { awaitDisk(L) })
}

func awaitDisk(L *lua.LState) {
	store := host.Of(L).Store
	if !store.Lasts() {
		return
	}
	vm.Wait(L, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, storeSyncTimeout)
		defer cancel()

		// The call goes ahead even if the write fails, which the store reports.
		store.Sync(ctx)
	})
}
