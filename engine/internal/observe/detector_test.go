package observe

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/ipvs"
)

// serverAt returns the address of a test server. Servers are numbered from 0.
func serverAt(i int) netip.AddrPort { return netip.AddrPortFrom(netip.IPv6Loopback(), uint16(1+i)) }

const farmSize = 3

// requestTimes says how long a connection to each server of a farm lasts.
type requestTimes [farmSize]time.Duration

const usualRequest = 20 * time.Millisecond

var (
	allHealthy   = requestTimes{usualRequest, usualRequest, usualRequest}
	allSlow      = requestTimes{time.Second, time.Second, time.Second}
	secondSilent = requestTimes{usualRequest, time.Minute, usualRequest}
)

// A farm simulates servers under round robin, whose clients arrive at random, and feeds their counts to a detector.
type farm struct {
	detector detector
	now      time.Time
	random   *rand.Rand

	// closeTimes says for each server when its active connections close.
	closeTimes [farmSize][]time.Time
	lastServer int
}

func newFarm(seed uint64) *farm {
	return &farm{now: time.Unix(0, 0), random: rand.New(rand.NewPCG(seed, 0))}
}

// A jump is a signal of the detector, with the time since the start of the simulation that produced it.
type jump struct {
	server netip.AddrPort
	after  time.Duration
}

// simulate lets clients arrive for a while, and returns the jumps that the detector finds.
func (f *farm) simulate(span time.Duration, perSecond float64, times requestTimes) []jump {
	var jumps []jump
	for elapsed := minReadInterval; elapsed <= span; elapsed += minReadInterval {
		f.advance(perSecond, times)
		for _, signal := range f.detector.findJumps(f.now, f.loads()) {
			jumps = append(jumps, jump{server: signal.Server, after: elapsed})
		}
	}
	return jumps
}

// advance opens and closes the connections between two readings.
func (f *farm) advance(perSecond float64, times requestTimes) {
	nextGap := func() time.Duration { return time.Duration(f.random.ExpFloat64() / perSecond * float64(time.Second)) }
	for arrival := nextGap(); arrival < minReadInterval; arrival += nextGap() {
		server := (f.lastServer + 1) % farmSize
		f.closeTimes[server] = append(f.closeTimes[server], f.now.Add(arrival+times[server]))
		f.lastServer = server
	}
	f.now = f.now.Add(minReadInterval)
	for server := range farmSize {
		f.closeTimes[server] = slices.DeleteFunc(f.closeTimes[server], f.now.After)
	}
}

func (f *farm) loads() []ipvs.Load {
	var loads []ipvs.Load
	for server, active := range f.closeTimes {
		loads = append(loads, ipvs.Load{Addr: serverAt(server), Weight: 1, Active: len(active)})
	}
	return loads
}

func TestTheDetectorFindsASilentServerAndIgnoresLoad(t *testing.T) {
	for seed := range uint64(50) {
		f := newFarm(seed)

		jumps := f.simulate(time.Minute, 100, allHealthy)
		if len(jumps) > 3 {
			t.Errorf("seed %d: got jumps %v in healthy traffic, want at most 3", seed, jumps)
		}

		jumps = f.simulate(time.Second, 300, allSlow)
		if len(jumps) > 0 {
			t.Errorf("seed %d: got jumps %v while all servers are slow, want none", seed, jumps)
		}

		f.simulate(time.Minute, 100, allHealthy)
		jumps = f.simulate(time.Second, 100, secondSilent)
		expectJumpOfSecond(t, seed, jumps, 250*time.Millisecond)
		if slices.ContainsFunc(jumps, func(j jump) bool { return j.server != serverAt(1) }) {
			t.Errorf("seed %d: got jumps %v, want only those of the silent server", seed, jumps)
		}
	}
}

// When a stall of the director ends, the connection counts of all servers fall together.
func TestAStallOfAllServersDoesNotBlindTheDetector(t *testing.T) {
	for seed := range uint64(10) {
		f := newFarm(seed)
		for range 5 {
			f.simulate(time.Second, 100, allSlow)
			f.simulate(3*time.Second, 100, allHealthy)
		}

		jumps := f.simulate(time.Second, 100, secondSilent)

		expectJumpOfSecond(t, seed, jumps, 300*time.Millisecond)
	}
}

func expectJumpOfSecond(t *testing.T, seed uint64, jumps []jump, within time.Duration) {
	t.Helper()
	isWanted := func(j jump) bool { return j.server == serverAt(1) && j.after <= within }
	if !slices.ContainsFunc(jumps, isWanted) {
		t.Errorf("seed %d: got jumps %v, want one of %v within %v", seed, jumps, serverAt(1), within)
	}
}

func TestWhichGrowthIsAJump(t *testing.T) {
	type counts = [2]int
	for name, c := range map[string]struct {
		weights  counts
		readings []counts // These active connections follow a reading of ten for each server.
		want     []Sign   // These are the signs for the first server.
	}{
		"one more":                  {counts{1, 1}, []counts{{11, 10}}, nil},
		"two more":                  {counts{1, 1}, []counts{{12, 10}}, []Sign{Doubt}},
		"reported once":             {counts{1, 1}, []counts{{14, 10}, {14, 10}}, []Sign{Doubt}},
		"it keeps growing":          {counts{1, 1}, []counts{{13, 10}, {17, 10}}, []Sign{Doubt, Pileup}},
		"it falls in between":       {counts{1, 1}, []counts{{13, 10}, {10, 10}, {17, 10}}, []Sign{Doubt, Doubt}},
		"both grow":                 {counts{1, 1}, []counts{{30, 30}}, nil},
		"both grow by their weight": {counts{3, 1}, []counts{{40, 20}}, nil},
		"the peer shrinks":          {counts{1, 1}, []counts{{10, 0}}, nil},
		"it has weight 0":           {counts{0, 1}, []counts{{30, 10}}, nil},
		"the peer has weight 0":     {counts{1, 0}, []counts{{30, 10}}, nil},
	} {
		var d detector
		var got []Sign
		now := time.Unix(0, 0)
		for _, active := range append([]counts{{10, 10}}, c.readings...) {
			now = now.Add(minReadInterval)
			loads := []ipvs.Load{
				{Addr: serverAt(0), Weight: c.weights[0], Active: active[0]},
				{Addr: serverAt(1), Weight: c.weights[1], Active: active[1]},
			}
			for _, s := range d.findJumps(now, loads) {
				if s.Server == serverAt(0) {
					got = append(got, s.Sign)
				}
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got signs %v, want %v", name, got, c.want)
		}
	}
}
