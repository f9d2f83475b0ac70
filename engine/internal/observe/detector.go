package observe

import (
	"math"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// The kernel counts a connection as active from its first packet. So the count of a server that is silent or frozen
// grows with each client, and under direct routing also that of one that refuses them.
const (
	minJump    = 2 // connections
	deviations = 3

	meanMemory     = time.Second
	varianceMemory = 5 * time.Second
)

// A detector follows the active connections of the destinations of one service.
type detector struct {
	gauges map[netip.AddrPort]*gauge
	read   time.Time
}

type gauge struct {
	mean     float64
	variance float64 // of the excess
	reported float64 // the excess at the last report; zero since it has been usual
}

// jumps takes a reading of all destinations, and returns those whose connections have jumped. Growth that their
// peers share is load, and does not count.
func (d *detector) jumps(now time.Time, all []ipvs.Load) (found []Signal) {
	passed := now.Sub(d.read)
	d.read = now
	d.follow(all)
	growth, weight := 0.0, 0.0
	for _, l := range all {
		if l.Weight > 0 {
			growth += float64(l.Active) - d.gauges[l.Addr].mean
			weight += float64(l.Weight)
		}
	}
	for _, l := range all {
		g, ownWeight := d.gauges[l.Addr], float64(l.Weight)
		own := float64(l.Active) - g.mean
		g.mean += own * share(passed, meanMemory)
		if l.Weight == 0 || weight == ownWeight {
			continue
		}
		expected := (growth - own) * ownWeight / (weight - ownWeight)
		sign := Doubt
		if g.reported > 0 {
			sign = Pileup
		}
		if g.isJump(own - max(0, expected)) { // that the peers shrink is no jump
			found = append(found, Signal{Server: l.Addr, Sign: sign})
		}
		g.learn(own-expected, passed) // and that all shrink together, as after a stall, is no noise
	}
	return found
}

// follow keeps one gauge for each destination.
func (d *detector) follow(all []ipvs.Load) {
	if len(d.gauges) > 2*len(all) || d.gauges == nil {
		old := d.gauges
		d.gauges = make(map[netip.AddrPort]*gauge, len(all))
		for _, l := range all {
			d.gauges[l.Addr] = old[l.Addr]
		}
	}
	for _, l := range all {
		if d.gauges[l.Addr] == nil {
			d.gauges[l.Addr] = &gauge{mean: float64(l.Active)}
		}
	}
}

// limit returns the smallest excess that is a jump.
func (g *gauge) limit() float64 { return max(minJump, deviations*math.Sqrt(g.variance)) }

// learn notes how far the connections stray from those of the peers. A jump counts only up to the limit.
func (g *gauge) learn(excess float64, passed time.Duration) {
	noise := min(math.Abs(excess), g.limit())
	g.variance += (noise*noise - g.variance) * share(passed, varianceMemory)
}

// isJump reports an excess once, and again whenever it has grown by as much.
func (g *gauge) isJump(excess float64) bool {
	limit := g.limit()
	if excess < limit/2 {
		g.reported = 0
	}
	if excess < g.reported+limit {
		return false
	}
	g.reported = excess
	return true
}

// share returns how much a new value counts in an average with a memory.
func share(passed, memory time.Duration) float64 { return min(0.5, float64(passed)/float64(memory)) }
