package status

import (
	"math"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// recentSpan is the age at which a connection counts only 1/e. Steady traffic adds up to that of this span.
const recentSpan = 20 * time.Second

// The window of recentSpan moves in steps, each as long as the default interval between readings.
const (
	windowSteps = 4
	windowStep  = recentSpan / windowSteps
)

// recentConnections says where the kernel has lately sent the new connections of a service. It never changes.
type recentConnections struct {
	all      fadingCount // includes servers that have left since
	byServer map[netip.AddrPort]fadingCount
}

// idleConnections returns the counts of a service whose last reading had no connections.
func idleConnections(e *ipvs.Entry) *recentConnections {
	none := fadingCount{hasReading: true}
	idle := &recentConnections{all: none, byServer: make(map[netip.AddrPort]fadingCount, len(e.Destinations))}
	for _, d := range e.Destinations {
		idle.byServer[d.Addr] = none
	}
	return idle
}

// after returns the counts after another reading, which is nil if the kernel does not have the service. The
// counts are nil without connections, because there may be thousands of idle services.
func (r *recentConnections) after(e *ipvs.Entry, lastReading, now time.Time) *recentConnections {
	if e == nil || e.Stats.Connections == 0 {
		return nil
	}
	switch {
	case lastReading.IsZero():
		r = &recentConnections{}
	case r == nil:
		r = idleConnections(e)
	}
	remains := math.Exp(-now.Sub(lastReading).Seconds() / recentSpan.Seconds())
	steps := int(min(windowSteps, now.Truncate(windowStep).Sub(lastReading.Truncate(windowStep)).Abs()/windowStep))
	next := &recentConnections{
		all:      r.all.after(e.Stats, remains, steps),
		byServer: make(map[netip.AddrPort]fadingCount, len(e.Destinations)),
	}
	for _, d := range e.Destinations {
		next.byServer[d.Addr] = r.byServer[d.Addr].after(d.Stats, remains, steps)
	}
	return next
}

// A fadingCount follows a connection counter of the kernel, and gradually forgets old connections.
type fadingCount struct {
	hasReading bool
	total      uint64
	recent     float64

	// window has the new connections of each step, the latest first.
	window [windowSteps]uint32
}

func (c fadingCount) after(s ipvs.Stats, remains float64, steps int) fadingCount {
	next := fadingCount{hasReading: true, total: s.Connections}
	copy(next.window[steps:], c.window[:])
	switch {
	case !c.hasReading:
		// The kernel's rate is coarse, but it outlives the daemon, so that a restart does not resolve an outage.
		next.recent = min(float64(s.ConnectionRate)*recentSpan.Seconds(), float64(s.Connections))
	case s.Connections < c.total:
		// The counter was zeroed after the last reading, so all of its connections are new.
		next.recent = float64(s.Connections)
		next.window[0] += uint32(s.Connections)
	default:
		next.recent = c.recent*remains + float64(s.Connections-c.total)
		next.window[0] += uint32(s.Connections - c.total)
	}
	return next
}

func (c fadingCount) rounded() uint64 { return uint64(math.Round(c.recent)) }

// counted returns the connections in the window.
func (c fadingCount) counted() (sum uint64) {
	for _, n := range c.window {
		sum += uint64(n)
	}
	return sum
}
