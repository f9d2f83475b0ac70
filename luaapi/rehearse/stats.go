package rehearse

import (
	"math"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/args"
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
	for addr := range s.kernel.stats.Range {
		if s.is(addr.(netip.AddrPort)) { // a call for a whole host overrides earlier ones for its ports
			s.kernel.stats.Delete(addr)
		}
	}
	for _, addr := range s.addrs {
		s.kernel.stats.Store(addr, stats)
	}
	s.add("test: %s has new traffic statistics", s.name)
	return 0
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
	for _, addr := range []netip.AddrPort{server, netip.AddrPortFrom(server.Addr(), 0)} {
		if stats, ok := k.stats.Load(addr); ok {
			return stats.(ipvs.Stats), true
		}
	}
	return ipvs.Stats{}, false
}
