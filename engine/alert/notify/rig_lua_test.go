package notify_test

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/engine/alert/notify"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/alertlib"
)

func init() {
	notify.LuaModule = func(h *host.Host, L *lua.LState, declare func(*notify.Notifier, *args.Fields)) *lua.LTable {
		return alertlib.NotifyModule(h, L, func(_ *lua.LState, n *alertlib.Notifier, f *args.Fields) {
			declare(n.Notifier, f)
		})
	}
}
