package passive

import (
	"math"
	"net/netip"
	"time"

	"luavs/ipvs"
)

const (
	// A jump is a sudden excess of connections on one server; see [gauge]. The excess must reach both minJump
	// connections and jumpDeviations standard deviations.
	minJump        = 2
	jumpDeviations = 3

	// These are the time constants of the moving averages in a gauge.
	meanWindow     = time.Second
	varianceWindow = 5 * time.Second

	// maxSmoothing keeps a single reading after a long gap from replacing a moving average.
	maxSmoothing = 0.5
)

// A detector finds the servers of one service whose active connections grow faster than those of the other servers.
//
// The kernel counts a connection as active from its first packet. So the count of a server that is silent or frozen
// grows with each client. With direct routing, so does the count of a server that refuses clients.
type detector struct {
	gauges   map[netip.AddrPort]*gauge
	lastRead time.Time
}

// A gauge knows what is normal for one server. The excess of a server is the number of active connections that it has
// above its own mean, less the growth that the other servers lead us to expect.
type gauge struct {
	// mean is the moving average of the active connections.
	mean float64

	// variance is the moving average of the squared excess.
	variance float64

	// reported is the excess at the last jump. It returns to zero when the excess is normal again.
	reported float64
}

// findJumps takes a reading of all servers of the service, and returns a signal for each whose connections have jumped.
// Growth that the other servers share is ordinary load, and does not count. The signals have no Service yet.
func (d *detector) findJumps(now time.Time, loads []ipvs.Load) []Signal {
	elapsed := now.Sub(d.lastRead)
	d.lastRead = now
	d.syncGauges(loads)

	var totalGrowth, totalWeight float64
	for _, load := range loads {
		if load.Weight > 0 {
			totalGrowth += float64(load.Active) - d.gauges[load.Addr].mean
			totalWeight += float64(load.Weight)
		}
	}

	var signals []Signal
	for _, load := range loads {
		g := d.gauges[load.Addr]
		growth := float64(load.Active) - g.mean
		g.mean += growth * smoothing(elapsed, meanWindow)

		weight := float64(load.Weight)
		peerWeight := totalWeight - weight
		if weight == 0 || peerWeight == 0 {
			continue
		}

		// Under ordinary load, a server grows as much per unit of weight as its peers do.
		expected := (totalGrowth - growth) * weight / peerWeight

		// A server whose count stays level must not stand out merely because the counts of its peers fall.
		sign, jumped := g.detectJump(growth - max(0, expected))
		if jumped {
			signals = append(signals, Signal{Server: load.Addr, Sign: sign})
		}

		// For the variance, a fall that the peers share is subtracted too. All counts fall together after a stall.
		// Counted as noise, that would raise the threshold, which grows with the variance, and hide the next real jump.
		g.updateVariance(growth-expected, elapsed)
	}
	return signals
}

// syncGauges gives each server a gauge. It drops the gauges of removed servers only once they are the majority, so
// that most readings allocate nothing.
func (d *detector) syncGauges(loads []ipvs.Load) {
	if d.gauges == nil || len(d.gauges) > 2*len(loads) {
		old := d.gauges
		d.gauges = make(map[netip.AddrPort]*gauge, len(loads))
		for _, load := range loads {
			d.gauges[load.Addr] = old[load.Addr]
		}
	}
	for _, load := range loads {
		if d.gauges[load.Addr] == nil {
			d.gauges[load.Addr] = &gauge{mean: float64(load.Active)}
		}
	}
}

// threshold returns the smallest excess that is a jump.
func (g *gauge) threshold() float64 {
	return max(minJump, jumpDeviations*math.Sqrt(g.variance))
}

// detectJump reports a jump when the excess first reaches the threshold, and again whenever it has grown by as much.
func (g *gauge) detectJump(excess float64) (sign Sign, jumped bool) {
	threshold := g.threshold()

	// The next jump counts as a first one only after the excess has fallen well below the threshold, so that a count
	// that hovers around the threshold is not reported repeatedly.
	if excess < threshold/2 {
		g.reported = 0
	}
	if excess < g.reported+threshold {
		return Doubt, false
	}

	sign = Doubt
	if g.reported > 0 {
		sign = Pileup
	}
	g.reported = excess
	return sign, true
}

// updateVariance learns how noisy the server's count is. It caps the excess at the threshold, so that a jump does not
// raise the threshold enough to hide the next one.
func (g *gauge) updateVariance(excess float64, elapsed time.Duration) {
	noise := min(math.Abs(excess), g.threshold())
	g.variance += (noise*noise - g.variance) * smoothing(elapsed, varianceWindow)
}

// smoothing returns the weight of a new value in an exponential moving average whose values come at uneven intervals.
func smoothing(elapsed, window time.Duration) float64 {
	return min(maxSmoothing, float64(elapsed)/float64(window))
}
