package passive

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

// Ordinary traffic has usualRate clients a second, each of which stays connected for usualRequest.
const (
	usualRate    = 100
	usualRequest = 20 * time.Millisecond
)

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

// newWarmFarm returns a farm whose detector has seen enough healthy traffic for its moving averages to settle.
func newWarmFarm(seed uint64) *farm {
	f := newFarm(seed)
	f.simulate(5*varianceWindow, usualRate, allHealthy)
	return f
}

// A timedSignal says for which server the detector has returned a signal, and how long after the call of simulate.
type timedSignal struct {
	server netip.AddrPort
	after  time.Duration
}

// simulate lets clients arrive for a while, and returns a signal for each jump that the detector finds.
func (f *farm) simulate(span time.Duration, perSecond float64, times requestTimes) []timedSignal {
	var signals []timedSignal
	for elapsed := minReadInterval; elapsed <= span; elapsed += minReadInterval {
		f.advance(perSecond, times)
		for _, signal := range f.detector.findJumps(f.now, f.loads()) {
			signals = append(signals, timedSignal{server: signal.Server, after: elapsed})
		}
	}
	return signals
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

// The limits below are not derived from the detector's constants. They record how well it does with these seeds, so
// that a change that makes it noisier or slower is noticed.
const (
	seeds = 50

	maxFalseSignalsPerMinute = 3

	// A silent server collects about eight connections in this time.
	maxDetectionTime = 5 * minReadInterval
)

func TestHealthyTrafficRarelyCausesASignal(t *testing.T) {
	for seed := range uint64(seeds) {
		f := newFarm(seed)

		signals := f.simulate(time.Minute, usualRate, allHealthy)

		if len(signals) > maxFalseSignalsPerMinute {
			t.Errorf("seed %d: got the signals %v, want at most %d", seed, signals, maxFalseSignalsPerMinute)
		}
	}
}

func TestLoadThatSlowsAllServersCausesNoSignal(t *testing.T) {
	for seed := range uint64(seeds) {
		f := newWarmFarm(seed)

		signals := f.simulate(time.Second, 3*usualRate, allSlow)

		if len(signals) > 0 {
			t.Errorf("seed %d: got the signals %v, want none", seed, signals)
		}
	}
}

func TestTheDetectorSinglesOutASilentServerQuickly(t *testing.T) {
	isOfHealthyServer := func(s timedSignal) bool { return s.server != serverAt(1) }
	for seed := range uint64(seeds) {
		f := newWarmFarm(seed)

		signals := f.simulate(time.Second, usualRate, secondSilent)

		expectSignalForSecond(t, seed, signals, maxDetectionTime)
		if slices.ContainsFunc(signals, isOfHealthyServer) {
			t.Errorf("seed %d: got the signals %v, want only those of the silent server", seed, signals)
		}
	}
}

// When all servers have stalled and then recover, their connection counts fall together. If the detector took that fall
// for noise, it would raise its threshold for a jump, and be late to find the next server that goes silent.
func TestAStallOfAllServersDoesNotBlindTheDetector(t *testing.T) {
	for seed := range uint64(10) {
		f := newFarm(seed)
		for range 5 {
			f.simulate(time.Second, usualRate, allSlow)
			f.simulate(3*time.Second, usualRate, allHealthy)
		}

		signals := f.simulate(time.Second, usualRate, secondSilent)

		// The stalls may delay the detection by one reading.
		expectSignalForSecond(t, seed, signals, maxDetectionTime+minReadInterval)
	}
}

func expectSignalForSecond(t *testing.T, seed uint64, signals []timedSignal, within time.Duration) {
	t.Helper()
	isWanted := func(s timedSignal) bool { return s.server == serverAt(1) && s.after <= within }
	if !slices.ContainsFunc(signals, isWanted) {
		t.Errorf("seed %d: got the signals %v, want one for %v within %v", seed, signals, serverAt(1), within)
	}
}

// A jump is growth of a server's active connections that its peer does not share. The Sign of its signal is Doubt for a
// first jump, and Pileup for a further one if the count has not fallen in between.
func TestOnlyGrowthBeyondThatOfThePeerIsAJump(t *testing.T) {
	// A pair has one number for the server under test and one for its peer.
	type pair struct{ server, peer int }
	equal := pair{1, 1}
	baseline := pair{10, 10}

	for name, c := range map[string]struct {
		weights pair

		// active has the active connections at each reading after the baseline.
		active []pair
		want   []Sign
	}{
		"one more":                  {weights: equal, active: []pair{{11, 10}}},
		"both grow":                 {weights: equal, active: []pair{{30, 30}}},
		"both grow by their weight": {weights: pair{3, 1}, active: []pair{{40, 20}}},
		"the peer shrinks":          {weights: equal, active: []pair{{10, 0}}},
		"it has weight 0":           {weights: pair{0, 1}, active: []pair{{30, 10}}},
		"the peer has weight 0":     {weights: pair{1, 0}, active: []pair{{30, 10}}},

		"two more":         {weights: equal, active: []pair{{12, 10}}, want: []Sign{Doubt}},
		"reported once":    {weights: equal, active: []pair{{14, 10}, {14, 10}}, want: []Sign{Doubt}},
		"it keeps growing": {weights: equal, active: []pair{{13, 10}, {17, 10}}, want: []Sign{Doubt, Pileup}},
		"it falls in between": {
			weights: equal, active: []pair{{13, 10}, {10, 10}, {17, 10}}, want: []Sign{Doubt, Doubt},
		},
	} {
		var d detector
		var got []Sign
		now := time.Unix(0, 0)

		for _, active := range append([]pair{baseline}, c.active...) {
			now = now.Add(minReadInterval)
			loads := []ipvs.Load{
				{Addr: serverAt(0), Weight: c.weights.server, Active: active.server},
				{Addr: serverAt(1), Weight: c.weights.peer, Active: active.peer},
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
