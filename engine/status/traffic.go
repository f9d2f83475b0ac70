package status

import (
	"math"
	"net/netip"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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

// A Reading is what a loop hands over for the status of a service. Nothing in it changes afterwards.
type Reading struct {
	View    *model.ServiceView
	Kernel  *ipvs.Entry // nil: it does not have the service
	History History
	Differs []plan.Step // what the kernel lacks

	Outline []ServerOutline // see [ServiceStatus.Outline]

	Problems []problem.Problem // that only the loop knows of
	Silence  problem.Silence
	Critical bool // see [model.Service.Critical]

	PinnedTo netip.AddrPort // see [ServiceStatus.PinnedTo]; zero: none

	recent recentConnections
}

// Status returns the status of the service.
func (r Reading) Status() ServiceStatus {
	s := OfService(r.View)
	s.addReported(r.Problems)
	s.Silence = r.Silence
	s.Critical = r.Critical
	s.History = r.History
	s.Outline = r.Outline
	s.RecentConnections = r.recent.all.rounded()
	if len(r.Differs) > 0 {
		s.Differs = plan.StepLines(r.Differs)
	}
	if r.PinnedTo.IsValid() {
		s.PinnedTo = r.PinnedTo.String()
	}
	if r.Kernel != nil {
		s.Stats = Stats(r.Kernel.Stats)
	}
	for i, m := range r.View.Serving() {
		s.Members[i].Guest = r.View.Server(m.Addr) == nil
		s.Members[i].RecentConnections = r.recent.byServer[m.Addr].rounded()
		s.Members[i].CountedConnections = r.recent.byServer[m.Addr].counted()
		if d := plan.DestinationAt(r.Kernel, m.Addr); d != nil {
			s.Members[i].Active = d.Active
		}
	}
	return s
}
