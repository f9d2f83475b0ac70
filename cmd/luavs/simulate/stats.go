package simulate

import (
	"maps"
	"math"
	"net/netip"
	"strings"
	"time"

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
	s.clients.replaceStats(s, stats)
	s.add("test: %s has new traffic statistics", s.name)
	return 0
}

// presetStats are the statistics that a test has given to a server.
type presetStats struct {
	ipvs.Stats
	setAt time.Time
}

// replaceStats sets the statistics of a server. Those of a whole host override earlier ones for its ports.
func (c *clients) replaceStats(s simulated, stats ipvs.Stats) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.stats, func(addr netip.AddrPort, _ presetStats) bool { return s.is(addr) })
	for _, addr := range s.addrs {
		c.stats[addr] = presetStats{stats, time.Now()}
	}
}

func (c *clients) statsOf(server netip.AddrPort) (presetStats, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, addr := range []netip.AddrPort{server, netip.AddrPortFrom(server.Addr(), 0)} {
		stats, isSet := c.stats[addr]
		if isSet {
			return stats, true
		}
	}
	return presetStats{}, false
}

// IPVS estimates a rate at each estimatorInterval, and keeps this share of its previous estimate.
const (
	estimatorInterval = 2 * time.Second
	estimatorInertia  = 0.75
)

// seenSince returns what the kernel of a director shows that has had the clients since a time. If it has taken over since
// the test has set the statistics, its totals begin at zero, and its rates rise from there.
func (p presetStats) seenSince(takeover time.Time) ipvs.Stats {
	if !takeover.After(p.setAt) {
		return p.Stats
	}
	estimates := float64(time.Since(takeover) / estimatorInterval)
	share := 1 - math.Pow(estimatorInertia, estimates)
	stats := p.Stats
	for name, field := range statsFields(&stats) {
		if strings.HasSuffix(name, "_rate") {
			*field = uint64(math.Round(float64(*field) * share))
		} else {
			*field = 0
		}
	}
	return stats
}

// Table adds the statistics of the traffic. Those of a service are the sum over its destinations.
func (k *kernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	table, err := k.Memory.Table(keys...)
	for i := range table {
		service := &table[i]
		for j, d := range service.Destinations {
			stats := k.statsOf(place{service.ServiceKey, d.Addr})
			if stats == (ipvs.Stats{}) {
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

func (k *kernel) statsOf(server place) (stats ipvs.Stats) {
	preset, isSet := k.director.clients.statsOf(server.addr)
	if isSet && k.director.getsClients(server.service) {
		vip, _ := k.director.holdingFor(server.service)
		stats = preset.seenSince(vip.since)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	stats.Connections += k.accepted[server]
	return stats
}

func (k *kernel) countAccepted(server place) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.accepted[server]++
}

// KeepsRound tells the engine not to delay new weights under wrr. No packet passes through this kernel, and the weights
// that a test expects must not depend on the rates that it has set.
func (k *kernel) KeepsRound() {}
