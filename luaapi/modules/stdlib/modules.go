package stdlib

import (
	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
)

// Modules returns, by name, the constructors of all modules for one policy. A policy only
// builds the modules that it uses. Watch implements file.watch, which needs the policy's
// schedule.
func Modules(h *host.Host, L *lua.LState, watch lua.LGFunction) map[string]func() *lua.LTable {
	h.Bind(L)
	dialer := &socketDialer{Slots: &h.Limits.Sockets, mocks: h.Mocks}
	return map[string]func() *lua.LTable{
		"base64":  func() *lua.LTable { return newBase64(L) },
		"bytes":   func() *lua.LTable { return newBytes(L) },
		"data":    func() *lua.LTable { return newData(h, L) },
		"dns":     func() *lua.LTable { return newDNS(h, L) },
		"env":     func() *lua.LTable { return newEnv(h, L) },
		"exec":    func() *lua.LTable { return newExec(h, L) },
		"file":    func() *lua.LTable { return newFile(h, L, watch) },
		"hash":    func() *lua.LTable { return newHash(L) },
		"http":    func() *lua.LTable { return newHTTP(h, L, newHTTPClients(h.Mocks)) },
		"icmp":    func() *lua.LTable { return newICMP(h, L) },
		"json":    func() *lua.LTable { return newJSON(L, codecOf(L)) },
		"log":     func() *lua.LTable { return newLog(h, L) },
		"metrics": func() *lua.LTable { return newMetrics(h, L) },
		"re":      func() *lua.LTable { return newRE(L) },
		"store":   func() *lua.LTable { return newStore(h, L) },
		"tcp":     func() *lua.LTable { return newTCP(h, L, dialer) },
		"time":    func() *lua.LTable { return newTime(L) },
		"tls":     func() *lua.LTable { return newTLS(h, L, dialer) },
		"udp":     func() *lua.LTable { return newUDP(h, L, dialer) },
		"url":     func() *lua.LTable { return newURL(L) },
	}
}
