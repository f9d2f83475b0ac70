package simulate

import (
	"maps"
	"math"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// statsFields returns the counters and rates by their names in Lua.
func statsFields(s *ipvs.Stats) map[string]*uint64 {
	return map[string]*uint64{
		"connections": &s.Connections, "connection_rate": &s.ConnectionRate,
		"in_packets": &s.InPackets, "in_packet_rate": &s.InPacketRate,
		"out_packets": &s.OutPackets, "out_packet_rate": &s.OutPacketRate,
		"in_bytes": &s.InBytes, "in_byte_rate": &s.InByteRate,
		"out_bytes": &s.OutBytes, "out_byte_rate": &s.OutByteRate,
	}
}

// setStats implements s:stats { connection_rate = 100 }.
func setStats(L *lua.LState, s simulated) int {
	var stats ipvs.Stats
	f := args.Optional(L, 2, "stats")
	for name, field := range statsFields(&stats) {
		*field = uint64(f.Int(name, 0, 0, math.MaxInt))
	}
	f.Raise()
	s.kernel.replaceStats(s, stats)
	s.add("test: %s has new traffic statistics", s.name)
	return 0
}

// replaceStats sets the statistics of a server. Those of a whole host override earlier ones for its ports.
func (k *kernel) replaceStats(s simulated, stats ipvs.Stats) {
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.stats, func(addr netip.AddrPort, _ ipvs.Stats) bool { return s.is(addr) })
	for _, addr := range s.addrs {
		k.stats[addr] = stats
	}
}

// Table adds the statistics that the test has set. Those of a service are the sum over its destinations.
func (k *kernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := k.Memory.Table(keys...)
	for i := range table {
		service := &table[i]
		for j, d := range service.Destinations {
			stats, ok := k.statsOf(d.Addr)
			if !ok {
				continue
			}
			service.Destinations[j].Stats = stats
			sums := statsFields(&service.Stats)
			for name, field := range statsFields(&stats) {
				*sums[name] += *field
			}
		}
	}
	return table, err
}

// KeepsRound tells the engine not to delay new weights under wrr. No client passes through this kernel, and the weights
// that a test expects must not depend on the rates that it has set.
func (k *kernel) KeepsRound() {}

func (k *kernel) statsOf(server netip.AddrPort) (ipvs.Stats, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, addr := range []netip.AddrPort{server, netip.AddrPortFrom(server.Addr(), 0)} {
		stats, isSet := k.stats[addr]
		if isSet {
			return stats, true
		}
	}
	return ipvs.Stats{}, false
}
