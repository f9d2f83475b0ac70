package watch

import (
	"net/netip"
	"slices"
	"time"

	"luavs/ipvs"
)

// An exchange is what the kernel sees of a connection within one second.
type exchange struct {
	state   string
	in, out []uint64 // the sizes of the packets; only a NAT director sees those that go out
}

// A course has the exchanges of a connection by its age in seconds.
type course map[int]exchange

// bounceSize is that of an ICMP error about a SYN or a SYN-ACK.
const bounceSize = 88

var (
	loneSYN     = exchange{"SYN_RECV", []uint64{60}, nil}
	answeredSYN = exchange{"SYN_RECV", []uint64{60}, []uint64{60}}
	loneSYNACK  = exchange{"SYN_RECV", nil, []uint64{60}}
	bouncedSYN  = exchange{"SYN_RECV", []uint64{60, bounceSize}, []uint64{60}}

	served        = course{0: {"TIME_WAIT", []uint64{60, 52, 400, 52, 52, 52}, []uint64{60, 52, 900, 52}}}
	servedToReset = course{0: {"CLOSE", []uint64{60, 52, 400, 52}, []uint64{60, 900, 40}}}
	ignored       = course{0: loneSYN, 1: loneSYN, 3: loneSYN}
	repliesLost   = course{0: answeredSYN, 1: answeredSYN, 2: loneSYNACK, 3: answeredSYN, 7: loneSYNACK, 15: loneSYNACK, 31: loneSYNACK}
	repliesBounce = course{0: bouncedSYN, 1: bouncedSYN, 3: bouncedSYN}
	refused       = course{0: {"CLOSE", []uint64{60}, []uint64{40}}}
	rejected      = course{0: {"SYN_RECV", []uint64{60}, []uint64{bounceSize}}}
	scanning      = course{0: {"SYN_RECV", []uint64{60, 52}, []uint64{60}}}
	forged        = course{0: answeredSYN, 1: loneSYNACK, 3: loneSYNACK, 7: loneSYNACK, 15: loneSYNACK, 31: loneSYNACK}

	stateTimeouts = map[string]time.Duration{"SYN_RECV": time.Minute, "TIME_WAIT": 2 * time.Minute, "CLOSE": 10 * time.Second}
)

// A crowd connects from some addresses in turn. It is served, except that it takes its course during an incident.
type crowd struct {
	addresses int
	every     int // seconds
	course    course
	isNew     bool // it comes only during an incident
	isSame    bool // it has the addresses of the first crowd
	isLocal   bool // it is in the subnet of the servers
	onFirst   bool // only the first server treats it so
}

// A farm is a director with several servers, and the crowds that visit them.
type farm struct {
	*director
	crowds  []crowd
	second  int
	avoided int // so many servers get no new connections
	flows   []*flow
}

// A flow is a connection in progress.
type flow struct {
	ipvs.Connection
	course course
	began  int
	server *ipvs.DestinationEntry
}

func newFarm(d *director, servers int, crowds ...crowd) *farm {
	for i := 1; i < servers; i++ {
		next := d.entry.Destinations[i-1]
		next.Addr = netip.AddrPortFrom(next.Addr.Addr().Next(), next.Addr.Port())
		d.entry.Destinations = append(d.entry.Destinations, next)
	}
	return &farm{director: d, crowds: crowds}
}

// step simulates the traffic of one interval, and then runs a round.
func (f *farm) step(isIncident bool) {
	for range interval / time.Second {
		f.second++
		for i, c := range f.crowds {
			isPresent := isIncident || !c.isNew
			if isPresent && f.second%c.every == 0 {
				f.connect(byte(i), c, isIncident)
			}
		}
		for _, flow := range f.flows {
			flow.advanceTo(f.second)
		}
	}
	f.flows = slices.DeleteFunc(f.flows, func(flow *flow) bool { return flow.Expires <= 0 })
	f.connections = f.connections[:0]
	for _, flow := range f.flows {
		f.connections = append(f.connections, flow.Connection)
	}
	f.pass(interval)
}

func (f *farm) connect(network byte, c crowd, isIncident bool) {
	if c.isSame {
		network = 0
	}
	turn := f.second / c.every
	chosen := turn % (len(f.entry.Destinations) - f.avoided)
	to := &f.entry.Destinations[chosen]
	to.Stats.Connections++
	host := byte(turn % c.addresses)
	address := [4]byte{198, 18, network, host}
	if c.isLocal {
		address = [4]byte{192, 168, 0, 100 + host}
	}
	from := netip.AddrPortFrom(netip.AddrFrom4(address), uint16(turn))
	isSpared := c.onFirst && chosen > 0
	if !isIncident || isSpared {
		c.course = served
	}
	connection := ipvs.Connection{Protocol: ipvs.TCP, Client: from, Virtual: vip, Destination: to.Addr}
	f.flows = append(f.flows, &flow{connection, c.course, f.second, to})
}

func (f *flow) advanceTo(second int) {
	f.Expires -= time.Second
	x, happens := f.course[second-f.began]
	if !happens {
		return
	}
	if f.server.Forward != ipvs.NAT {
		x.out = nil
		x.in = slices.DeleteFunc(slices.Clone(x.in), func(size uint64) bool { return size == bounceSize })
		if len(x.in) == 1 {
			x.state = "SYN_RECV" // The director does not see a refusal.
		}
	}
	if len(x.in)+len(x.out) > 0 {
		f.State, f.Expires = x.state, stateTimeouts[x.state]
	}
	for _, size := range x.in {
		f.server.Stats.InPackets++
		f.server.Stats.InBytes += size
	}
	for _, size := range x.out {
		f.server.Stats.OutPackets++
		f.server.Stats.OutBytes += size
	}
}
