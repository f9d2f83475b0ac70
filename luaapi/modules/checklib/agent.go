package checklib

import (
	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readAgent reads check.agent {...}.
func readAgent(f *args.Fields, to Route) Probe {
	agent := checks.Agent{Route: to.Route, Proxy: settings.ReadProxyProtocol(f), Send: []byte(f.String("send", ""))}
	if !f.Has("port") {
		f.Mistake("port", "is missing: the port that the agent listens on, which is not the server's")
	}
	return agent
}
