package observe

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"golang.org/x/net/bpf"

	"luavs/ipvs"
)

// A farm is three servers under round robin, with random arrivals.
type farm struct {
	detector
	now    time.Time
	random *rand.Rand
	ends   [3][]time.Time
	turn   int
}

// run returns when the connections of which server jumped. takes says how long a connection to a server lasts.
func (f *farm) run(span time.Duration, perSecond float64, takes func(server int) time.Duration) (jumps map[int][]time.Duration) {
	jumps = map[int][]time.Duration{}
	for passed := readEvery; passed <= span; passed += readEvery {
		for at := f.random.ExpFloat64() / perSecond; at < readEvery.Seconds(); at += f.random.ExpFloat64() / perSecond {
			f.turn = (f.turn + 1) % len(f.ends)
			f.ends[f.turn] = append(f.ends[f.turn], f.now.Add(time.Duration(at*1e9)+takes(f.turn)))
		}
		f.now = f.now.Add(readEvery)
		var loads []ipvs.Load
		for i := range f.ends {
			f.ends[i] = slices.DeleteFunc(f.ends[i], f.now.After)
			loads = append(loads, ipvs.Load{Addr: netip.AddrPortFrom(netip.IPv6Loopback(), uint16(i)), Weight: 1, Active: len(f.ends[i])})
		}
		for _, signal := range f.jumps(f.now, loads) {
			server := int(signal.Server.Port())
			jumps[server] = append(jumps[server], passed)
		}
	}
	return jumps
}

func TestTheDetectorFindsASilentServerAndNoLoad(t *testing.T) {
	const usual = 20 * time.Millisecond
	all := func(d time.Duration) func(int) time.Duration { return func(int) time.Duration { return d } }
	for seed := range uint64(50) {
		f := &farm{now: time.Unix(0, 0), random: rand.New(rand.NewPCG(seed, 0))}
		if jumps := f.run(time.Minute, 100, all(usual)); len(jumps[0])+len(jumps[1])+len(jumps[2]) > 3 {
			t.Errorf("seed %d: healthy traffic: %v", seed, jumps)
		}
		if jumps := f.run(time.Second, 300, all(time.Second)); len(jumps) > 0 {
			t.Errorf("seed %d: all servers are slow: %v", seed, jumps)
		}
		f.run(time.Minute, 100, all(usual))
		jumps := f.run(time.Second, 100, func(server int) time.Duration { return []time.Duration{usual, time.Minute, usual}[server] })
		if len(jumps) != 1 || len(jumps[1]) == 0 || jumps[1][0] > 250*time.Millisecond {
			t.Errorf("seed %d: server 1 is silent: %v", seed, jumps)
		}
	}
}

// When a stall of the director ends, the connections of all servers fall at once.
func TestAStallOfAllServersDoesNotBlindTheDetector(t *testing.T) {
	const usual = 20 * time.Millisecond
	for seed := range uint64(10) {
		f := &farm{now: time.Unix(0, 0), random: rand.New(rand.NewPCG(seed, 0))}
		for range 5 {
			f.run(time.Second, 100, func(int) time.Duration { return time.Second })
			f.run(3*time.Second, 100, func(int) time.Duration { return usual })
		}
		jumps := f.run(time.Second, 100, func(server int) time.Duration { return []time.Duration{usual, time.Minute, usual}[server] })
		if len(jumps[1]) == 0 || jumps[1][0] > 300*time.Millisecond {
			t.Errorf("seed %d: server 1 is silent: %v", seed, jumps)
		}
	}
}

func TestOnlyRefusalsPassTheFilter(t *testing.T) {
	v4 := []byte{0x46, 9: 6, 12: 192, 168, 0, 1, 23: 0} // with options
	v6 := []byte{0x60, 6: 6, 8: 0xfd, 23: 1, 39: 0}
	for want, header := range map[string][]byte{"192.168.0.1:80": v4, "[fd00::1]:80": v6} {
		filter, err := bpf.NewVM(refusalFilter(header[0]>>4 == 6))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			segment []byte
			passes  bool
		}{
			{[]byte{1: 80, 13: refusalFlags}, true},
			{[]byte{1: 80, 7: 1, 13: refusalFlags}, false}, // the end of an established connection
			{[]byte{1: 80, 13: 0x12}, false},
		} {
			packet := slices.Concat(header, c.segment)
			if n, _ := filter.Run(packet); n > 0 != c.passes || senderOf(packet).String() != want {
				t.Errorf("%x: the filter keeps %d bytes, from %v", packet, n, senderOf(packet))
			}
		}
		for size := range header {
			if senderOf(header[:size]).IsValid() {
				t.Errorf("%x has a sender", header[:size])
			}
		}
	}
}

func serverAt(i int) netip.AddrPort { return netip.AddrPortFrom(netip.IPv6Loopback(), uint16(1+i)) }

func TestWhichGrowthIsAJump(t *testing.T) {
	type counts = [2]int
	for name, c := range map[string]struct {
		weights  counts
		readings []counts // of active connections, after ten each
		want     []Sign   // for the first server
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
			now = now.Add(readEvery)
			loads := []ipvs.Load{{Addr: serverAt(0), Weight: c.weights[0], Active: active[0]}, {Addr: serverAt(1), Weight: c.weights[1], Active: active[1]}}
			for _, s := range d.jumps(now, loads) {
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
