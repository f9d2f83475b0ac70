package status

import (
	"math"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// Successive readings of the kernel's counters give a service its recent rates, and show where its new connections go.

// Stats are what the kernel has counted since a service or a server came into its table, and rates per
// second. In is from clients.
type Stats struct {
	Connections    uint64 `json:"connections"`
	InPackets      uint64 `json:"in_packets"`
	OutPackets     uint64 `json:"out_packets"`
	InBytes        uint64 `json:"in_bytes"`
	OutBytes       uint64 `json:"out_bytes"`
	ConnectionRate uint64 `json:"connection_rate"`
	InPacketRate   uint64 `json:"in_packet_rate"`
	OutPacketRate  uint64 `json:"out_packet_rate"`
	InByteRate     uint64 `json:"in_byte_rate"`
	OutByteRate    uint64 `json:"out_byte_rate"`
}

// A service has so many rates, each of a step.
const (
	trafficRates = 60
	trafficStep  = 10 * time.Second
)

// History is the recent past of a service. A copy never changes.
type History struct {
	ReadAt      time.Time `json:"read_at,omitzero"`    // from the kernel, last
	Traffic     []float32 `json:"traffic,omitempty"`   // new connections per second, for each 10 s of the last 10 minutes
	ByteRate    float32   `json:"byte_rate,omitempty"` // in both directions, in the last of them
	Ups         uint32    `json:"came_up,omitempty"`   // how often a server did, since the daemon started
	Downs       uint32    `json:"went_down,omitempty"`
	Suspensions uint32    `json:"became_suspect,omitempty"`
}

// A Recorder makes the history of a service.
type Recorder struct {
	History
	stepBegan          time.Time
	connections, bytes uint64 // then
	recent             *recentConnections
}

// AddTo gives a reading a copy of what has been recorded.
func (h *Recorder) AddTo(r *Reading) {
	r.History = h.History
	if h.recent != nil {
		r.recent = *h.recent
	}
}

// Observe takes in a reading of the kernel, which is nil if that does not have the service.
func (h *Recorder) Observe(e *ipvs.Entry, now time.Time) {
	h.recent = h.recent.after(e, h.ReadAt, now)
	h.ReadAt = now
	passed := now.Sub(h.stepBegan)
	if passed < trafficStep-trafficStep/20 { // readings are not exactly on time
		return
	}
	var connections, bytes uint64
	if e != nil {
		connections, bytes = e.Stats.Connections, e.Stats.InBytes+e.Stats.OutBytes
	}
	rate := func(before, after uint64) float32 { // counters begin again if somebody zeroes them
		return float32(math.Round(10*float64(after-min(before, after))/passed.Seconds()) / 10)
	}
	hasHadTraffic := connections > 0 || h.Traffic != nil
	if !h.stepBegan.IsZero() && hasHadTraffic {
		for range min(trafficRates, passed.Round(trafficStep)/trafficStep) {
			h.Traffic = append(h.Traffic[max(0, len(h.Traffic)+1-trafficRates):], rate(h.connections, connections))
		}
		h.ByteRate = rate(h.bytes, bytes)
	}
	h.stepBegan, h.connections, h.bytes = now, connections, bytes
}

// Rate returns the last number of new connections per second.
func (h *History) Rate() float32 {
	if len(h.Traffic) == 0 {
		return 0
	}
	return h.Traffic[len(h.Traffic)-1]
}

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
