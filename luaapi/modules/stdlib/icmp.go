package stdlib

import (
	"context"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// A PingResult is the result of icmp.ping. Times are in seconds.
type PingResult struct {
	Sent, Received int
	Loss           float64 // the share of requests without a reply, 0 to 1
	Min, Avg, Max  float64
}

// newICMP returns the module icmp.
func newICMP(h *host.Host, L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{
		"ping": func(L *lua.LState) int { return icmpPing(h, L) },
	})
}

// icmpPing implements icmp.ping(addr [, options]).
func icmpPing(h *host.Host, L *lua.LState) int {
	const what = "icmp.ping"
	h.RequireActive(L, what)
	addr, err := netip.ParseAddr(object.ArgText(L, 1, what))
	if err != nil {
		L.RaiseError(`%s: argument 1: want an address such as "10.0.0.1", got %s`, what, args.Show(L.Get(1)))
	}
	f := args.Optional(L, 2, what)
	timeout := f.Duration("timeout", pingTimeout, minTimeout)
	count := f.Int("count", 1, 1, checks.MaxPings)
	ping := checks.ICMP{
		Route:    settings.ReadOutgoing(f),
		Count:    count,
		Replies:  count, // otherwise it ends after the first reply
		Interval: f.Duration("interval", 0, settings.MinInterval),
		Size:     f.Int("size", 0, checks.MinPingSize, checks.MaxPingSize),
		TTL:      f.Int("ttl", 0, 1, 255),
	}
	settings.NoteSettings(f, ping.Mistakes())
	f.Raise()
	var pong checks.Pong
	var result check.Result
	vm.Wait(L, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		err = h.Limits.Sockets.Use(func() error {
			pong, result = sendPings(ctx, h.Mocks, ping, addr)
			return nil
		})
	})
	if err != nil {
		return host.ReturnError(L, err)
	}
	if len(pong.Trips) == 0 {
		return host.ReturnError(L, &host.Failure{Cause: result.Cause, Reason: result.Reason})
	}
	L.Push(object.View(L, "ping result", pingResultOf(pong)))
	return 1
}

func pingResultOf(pong checks.Pong) PingResult {
	least, most, sum := pong.Trips[0], pong.Trips[0], time.Duration(0)
	for _, trip := range pong.Trips {
		least, most, sum = min(least, trip), max(most, trip), sum+trip
	}
	return PingResult{
		Sent: pong.Sent, Received: len(pong.Trips),
		Loss: 1 - float64(len(pong.Trips))/float64(pong.Sent),
		Min:  least.Seconds(), Avg: (sum / time.Duration(len(pong.Trips))).Seconds(), Max: most.Seconds(),
	}
}
