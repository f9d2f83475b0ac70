package checklib

import (
	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readGRPC reads check.grpc {...}.
func readGRPC(f *args.Fields, to Route) Probe {
	set := checks.GRPC{
		Route:     to.Route,
		Proxy:     settings.ReadProxyProtocol(f),
		Service:   f.String("service", ""),
		Authority: f.String("authority", ""),
		Header:    readHeaders(f),
		Auth:      settings.ReadStrictAuth(f),
		TLS:       f.Bool("tls", false),

		TLSSettings: settings.ReadTLSSettings(f),
	}
	probe, err := checks.NewGRPC(set)
	return accepted(f, probe, err)
}
