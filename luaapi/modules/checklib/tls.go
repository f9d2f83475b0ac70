package checklib

import (
	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readTLS reads check.tls {...}.
func readTLS(f *args.Fields, to Route) Probe {
	check, err := checks.NewHandshake(checks.Handshake{
		Route:       to.Route,
		TLSSettings: settings.ReadTLSSettings(f),
		Proxy:       settings.ReadProxyProtocol(f),
		Steps:       readSteps(f),
	})
	return accepted(f, check, err)
}
