package checklib

import (
	"luavs/checks"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// readICMP reads check.icmp {...}.
func readICMP(f *args.Fields, to Route) Probe {
	ping := checks.ICMP{
		Route:    to.Route,
		Count:    f.Int("count", 0, 1, checks.MaxPings),
		Replies:  f.Int("replies", 0, 1, checks.MaxPings),
		Interval: f.Duration("interval", 0, settings.MinInterval),
		Size:     f.Int("size", 0, checks.MinPingSize, checks.MaxPingSize),
		TTL:      f.Int("ttl", 0, 1, 255),
	}
	return accepted(f, ping, ping.Mistakes())
}
