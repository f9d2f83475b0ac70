package doctor

import (
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// A Load is what the kernel's counters say about the clients of a virtual server.
type Load struct {
	Busy bool // new connections arrive
	Full bool // all servers with a weight refuse new connections, because they have reached their upper threshold

	arrivedAfter time.Time // the last new connection is not older
	servers      []ipvs.DestinationEntry
}

// hasSentClients reports whether the kernel has ever selected a server.
func (l Load) hasSentClients(server netip.AddrPort) bool {
	return slices.ContainsFunc(l.servers, func(d ipvs.DestinationEntry) bool { return d.Addr == server && d.Stats.Connections > 0 })
}

// LoadOf returns the load that a single reading shows. The entry is nil if the kernel does not have the service.
func LoadOf(e *ipvs.Entry) Load { return new(LoadMeter).Measure(e, time.Now()) }

// idleAfter is how long a virtual server counts as busy after a new connection. It exceeds counterLag.
const idleAfter = 5 * time.Second

// A LoadMeter follows the readings of one virtual server, which together prove more than a single one. The zero
// LoadMeter is ready to use.
type LoadMeter struct {
	hasReading   bool
	connections  uint64
	busyUntil    time.Time
	readAt       time.Time
	arrivedAfter time.Time
	full         thresholds
}

// thresholds has some servers, with their upper thresholds.
type thresholds map[netip.AddrPort]uint32

// Measure takes in a reading, and returns the load at its time.
func (m *LoadMeter) Measure(e *ipvs.Entry, readAt time.Time) Load {
	if e == nil {
		*m = LoadMeter{}
		return Load{}
	}
	hasNewClients, since := e.Stats.ConnectionRate > 0, readAt
	if m.hasReading { // the rate can take a minute to fall to zero, so the total is the better evidence
		hasNewClients, since = e.Stats.Connections > m.connections, m.readAt
	}
	if hasNewClients {
		m.busyUntil = readAt.Add(idleAfter)
		m.arrivedAfter = since.Add(-counterLag)
	}
	m.hasReading, m.connections, m.readAt = true, e.Stats.Connections, readAt
	m.full = fullServers(e, m.full)
	return Load{Busy: readAt.Before(m.busyUntil), Full: allServersAre(m.full, e), arrivedAfter: m.arrivedAfter, servers: e.Destinations}
}

// fullServers returns the servers that the kernel treats as overloaded, given those of the previous reading. The
// kernel does not report that flag. It sets it at the upper threshold, and clears it below the lower one, or when the
// upper one is raised.
func fullServers(e *ipvs.Entry, before thresholds) (full thresholds) {
	for _, d := range e.Destinations {
		if d.UpperThreshold == 0 {
			continue
		}
		connections := d.Active + d.Inactive
		staysFull := d.UpperThreshold <= before[d.Addr] && float64(connections) >= lowerThreshold(d.Destination)
		if connections < d.UpperThreshold && !staysFull {
			continue
		}
		if full == nil {
			full = thresholds{}
		}
		full[d.Addr] = d.UpperThreshold
	}
	return full
}

// lowerThreshold follows ip_vs_unbind_dest in net/netfilter/ipvs/ip_vs_conn.c.
func lowerThreshold(d ipvs.Destination) float64 {
	const defaultShare = 0.75
	if d.LowerThreshold > 0 {
		return float64(d.LowerThreshold)
	}
	return defaultShare * float64(d.UpperThreshold)
}

// allServersAre reports whether an entry has servers with a weight, and all of them are in a set.
func allServersAre(set thresholds, e *ipvs.Entry) bool {
	found := false
	for _, d := range e.Destinations {
		if d.Weight == 0 {
			continue
		}
		if set[d.Addr] == 0 {
			return false
		}
		found = true
	}
	return found
}
