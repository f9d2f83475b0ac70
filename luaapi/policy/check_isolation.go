package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
)

// defaultIsolation applies to a policy that does not call isolation. The rule says how widespread a failure must be
// before the director concludes that it has lost its own network, and stops taking servers down. It requires three
// hosts and two virtual servers, because two hosts, or all servers of one virtual server, can fail together for other
// reasons.
var defaultIsolation = model.Isolation{Hosts: 3, Services: 2, Hold: time.Minute}

// isolation implements isolation { hosts = 3, services = 2, hold = "1m" }, and isolation(false), which disables the
// rule.
func (ld *loader) isolation(L *lua.LState) int {
	at := ld.requireFirstCall(L, "isolation")
	argument := L.Get(1)
	if argument == lua.LFalse {
		ld.isolationRule = model.Isolation{}
		return 0
	}
	if argument.Type() != lua.LTTable {
		ld.reporter.errorf(at,
			`isolation: want isolation { hosts = 3, services = 2, hold = "1m" }, or isolation(false), got %s`,
			args.Show(argument))
		return 0
	}

	f := args.Optional(L, 1, "isolation")
	ld.isolationRule = model.Isolation{
		Hosts:    f.Int("hosts", defaultIsolation.Hosts, 1, maxServers),
		Services: f.Int("services", defaultIsolation.Services, 1, maxServers),
		Hold:     f.Duration("hold", defaultIsolation.Hold, time.Second),
	}
	ld.reporter.finishTable(at, f)
	return 0
}
