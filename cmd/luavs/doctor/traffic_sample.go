package doctor

import (
	"context"
	"iter"
	"net/netip"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A sample of the connection table shows whose handshakes are incomplete. Earlier samples reveal which of those clients retry.

// maxSample is how many entries of the connection table are read. The kernel needs quadratic time to list
// them, and lists them by hash, so the first ones are a fair sample.
const maxSample = 2000

// The states with a meaning of their own.
const (
	halfOpenState    = "SYN_RECV"
	establishedState = "ESTABLISHED"
	finWaitState     = "FIN_WAIT"
	closedState      = "CLOSE"
	udpState         = "UDP"
)

// fixedTimeouts are the timeouts of the TCP states that cannot be configured (ip_vs_proto_tcp.c).
var fixedTimeouts = map[string]time.Duration{
	halfOpenState: time.Minute,
	"TIME_WAIT":   2 * time.Minute,
	closedState:   10 * time.Second,
	"CLOSE_WAIT":  time.Minute,
	"LAST_ACK":    30 * time.Second,
}

// A ConnectionTable lists the connections of IPVS.
type ConnectionTable interface {
	Connections(ipvs.ConnectionFilter) iter.Seq2[ipvs.Connection, error]
	Timeouts() (ipvs.Timeouts, error)
	Sysctl(name string) (string, error)
}

// A Sample is a part of the connection table, with what is needed to interpret it.
type Sample struct {
	// Cost is the CPU time that it took to read. It grows with the number of buckets, even if they are empty.
	Cost time.Duration

	attempts  map[netip.Addr][]attempt // by real server
	readAt    time.Time
	truncated bool
	own       []netip.Prefix // the director's addresses
	tracked   bool           // net.ipv4.vs.conntrack is set

	// visits has the VIPs with connections, and the last packet from another host. That is zero if there is none.
	visits map[netip.Addr]time.Time

	// These have completed a handshake, at any time that the table remembers.
	servedClients map[netip.Addr]time.Time // with the last packet
	servedPorts   map[netip.AddrPort]bool
}

// An attempt is a TCP connection of a client.
type attempt struct {
	client     netip.Addr
	clientPort uint16
	virtual    netip.AddrPort
	serverPort uint16
	halfOpen   bool
	closed     bool      // as after a reset
	retried    bool      // see [trail.complete]
	lastPacket time.Time // to within a second
}

// ReadSample reads a sample. It omits connections from the director's own addresses, such as health checks.
func ReadSample(ctx context.Context, table ConnectionTable, own []netip.Prefix, now time.Time) (*Sample, error) {
	timeouts, err := table.Timeouts()
	if err != nil {
		return nil, err
	}
	conntrack, _ := table.Sysctl("conntrack") // absent if the kernel cannot do it
	s := &Sample{attempts: map[netip.Addr][]attempt{}, readAt: now, own: own, tracked: conntrack != "" && conntrack != "0"}
	s.visits = map[netip.Addr]time.Time{}
	s.servedClients, s.servedPorts = map[netip.Addr]time.Time{}, map[netip.AddrPort]bool{}
	isOwn := map[netip.Addr]bool{}
	for _, p := range own {
		isOwn[p.Addr()] = true
	}

	runtime.LockOSThread() // so that the work of other goroutines does not count
	defer runtime.UnlockOSThread()
	before := threadCPUTime()
	read := 0
	for c, err := range table.Connections(ipvs.ConnectionFilter{}) {
		if err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if read == maxSample {
			s.truncated = true
			break
		}
		read++
		if c.Template {
			continue
		}
		if isOwn[c.Client.Addr()] {
			s.noteVisit(c.Virtual.Addr(), time.Time{})
			continue
		}
		lastPacket := now.Add(-idleTime(c, timeouts))
		s.noteVisit(c.Virtual.Addr(), lastPacket)
		if c.Protocol == ipvs.TCP {
			s.noteAttempt(c, lastPacket)
		}
	}
	s.Cost = threadCPUTime() - before
	return s, nil
}

func (s *Sample) noteAttempt(c ipvs.Connection, lastPacket time.Time) {
	a := attempt{
		client: c.Client.Addr(), clientPort: c.Client.Port(), virtual: c.Virtual, serverPort: c.Destination.Port(),
		halfOpen: c.State == halfOpenState, closed: c.State == closedState, lastPacket: lastPacket,
	}
	server := c.Destination.Addr()
	s.attempts[server] = append(s.attempts[server], a)
	if !a.halfOpen {
		s.servedClients[a.client] = schedule.Latest(s.servedClients[a.client], lastPacket)
		s.servedPorts[a.virtual] = true
	}
}

func threadCPUTime() time.Duration {
	var t unix.Timespec
	unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // it fails only for an unknown clock
	return time.Duration(t.Nano())
}

func (s *Sample) noteVisit(vip netip.Addr, at time.Time) {
	if !at.Before(s.visits[vip]) {
		s.visits[vip] = at
	}
}

// successLifetime is how long a connection shows that its client is served. Later attempts that do not reach IPVS leave
// no trace, while the entry of the last success stays for minutes.
const successLifetime = 10 * time.Second

// hasServed reports whether the last connection of a client to a VIP has completed its handshake, and was just in use.
func (s *Sample) hasServed(client, vip netip.Addr) bool {
	var served, stalled time.Time
	for _, attempts := range s.attempts {
		for _, a := range attempts {
			switch {
			case a.client != client || a.virtual.Addr() != vip:
			case a.halfOpen && a.lastPacket.After(stalled):
				stalled = a.lastPacket
			case !a.halfOpen && a.lastPacket.After(served):
				served = a.lastPacket
			}
		}
	}
	return served.After(stalled) && s.readAt.Sub(served) <= successLifetime
}

// idleTime returns the time since the last packet of a connection, which restarted its timer.
func idleTime(c ipvs.Connection, timeouts ipvs.Timeouts) time.Duration {
	timeout := fixedTimeouts[c.State]
	switch c.State {
	case establishedState:
		timeout = timeouts.TCP
	case finWaitState:
		timeout = timeouts.TCPFIN
	case udpState:
		timeout = timeouts.UDP
	}
	return max(0, timeout-c.Expires)
}

func (s *Sample) isOwn(a netip.Addr) bool {
	return slices.ContainsFunc(s.own, func(p netip.Prefix) bool { return p.Addr() == a })
}

// subnetOf returns the director's address on a server's subnet, or the zero prefix if it has none.
func (s *Sample) subnetOf(server netip.Addr) (subnet netip.Prefix) {
	for _, p := range s.own {
		if p.Bits() > subnet.Bits() && p.Contains(server) {
			subnet = p
		}
	}
	return subnet
}

// waitingClients returns some of the clients of each VIP whose handshake is incomplete.
func (s *Sample) waitingClients() map[ipvs.ServiceKey][]netip.Addr {
	const maxClients = 8
	all := map[ipvs.ServiceKey][]netip.Addr{}
	for _, attempts := range s.attempts {
		for _, a := range attempts {
			at := ipvs.AddrKey(ipvs.TCP, a.virtual)
			if known := all[at]; a.halfOpen && len(known) < maxClients && !slices.Contains(known, a.client) {
				all[at] = append(known, a.client)
			}
		}
	}
	return all
}

// handshakes are the connections of a group of clients to one server.
type handshakes struct {
	all        []attempt
	lastServed time.Time // the last packet of any connection whose handshake has completed
	stalled    []attempt // half-open, and not older than that
}

// handshakesOf returns the connections to a server, separately for clients inside and outside a subnet.
func (s *Sample) handshakesOf(key serverKey, subnet netip.Prefix) (inside, outside handshakes) {
	return splitHandshakes(s.attempts[key.server.Addr()], key, subnet)
}

func splitHandshakes(attempts []attempt, key serverKey, subnet netip.Prefix) (inside, outside handshakes) {
	for _, a := range attempts {
		if !key.mayCarry(a) {
			continue
		}
		h := &outside
		if subnet.Contains(a.client) {
			h = &inside
		}
		h.all = append(h.all, a)
		switch {
		case a.halfOpen:
			h.stalled = append(h.stalled, a)
		case a.lastPacket.After(h.lastServed):
			h.lastServed = a.lastPacket
		}
	}
	inside.dropBefore(inside.lastServed)
	outside.dropBefore(outside.lastServed)
	if key.hasManyPorts() {
		inside.dropRarePorts()
		outside.dropRarePorts()
	}
	return inside, outside
}

// dropRarePorts ignores ports with few stalled connections. A scan also tries ports that the server filters.
func (h *handshakes) dropRarePorts() {
	tries := map[uint16]int{}
	for _, a := range h.stalled {
		tries[a.virtual.Port()]++
	}
	h.stalled = slices.DeleteFunc(h.stalled, func(a attempt) bool { return tries[a.virtual.Port()] < enoughStalled })
}

// dropBefore ignores stalled connections that have had no packet after a time.
func (h *handshakes) dropBefore(t time.Time) {
	h.stalled = slices.DeleteFunc(h.stalled, func(a attempt) bool { return !a.lastPacket.After(t) })
}

// severalStall reports whether more than one client is stuck. A single one may be banned, or have a fault of its own.
func (h *handshakes) severalStall() bool {
	return slices.ContainsFunc(h.stalled, func(a attempt) bool { return a.client != h.stalled[0].client })
}

// latestHalfOpen returns the most recent connection whose handshake is incomplete.
func (h *handshakes) latestHalfOpen() (latest attempt) {
	for _, a := range h.all {
		if a.halfOpen && a.lastPacket.After(latest.lastPacket) {
			latest = a
		}
	}
	return latest
}

// A serverKey identifies a real server of a virtual server.
type serverKey struct {
	service ipvs.ServiceKey
	server  netip.AddrPort
}

// hasManyPorts reports whether the virtual server has a firewall mark or port 0.
func (k serverKey) hasManyPorts() bool { return k.service.Addr.Port() == 0 }

// mayCarry reports whether a connection to the server's IP address may be its own. The table shows no marks.
func (k serverKey) mayCarry(a attempt) bool {
	switch {
	case k.service.FWMark != 0:
		return true
	case k.hasManyPorts():
		return a.virtual.Addr() == k.service.Addr.Addr()
	}
	return a.virtual == k.service.Addr && a.serverPort == k.server.Port()
}

// timerError is by how much two samples can differ about the time of one packet, apart from the time to read them.
const timerError = 1500 * time.Millisecond

// A trail has what earlier samples have shown, and a single one does not.
type trail struct {
	attempts      map[connectionKey]attempt // half-open or closed
	servedClients map[netip.Addr]time.Time
}

type connectionKey struct {
	client, virtual netip.AddrPort
	server          netip.Addr
}

// complete adds to a sample what the earlier ones show, and returns the trail for the next.
//
// It marks the half-open connections that have had another packet since, which those of a scan do not. Unlike the
// counters, that works amid other traffic. It also adds the closed connections that the kernel has dropped after ten
// seconds, so that every client counts equally long. A truncated sample is large enough without them.
func (earlier trail) complete(s *Sample) trail {
	next := trail{map[connectionKey]attempt{}, s.servedClients}
	for server, attempts := range s.attempts {
		for i, a := range attempts {
			if !a.halfOpen && !a.closed {
				continue
			}
			if at := earlier.servedClients[a.client]; at.After(s.servedClients[a.client]) {
				s.servedClients[a.client] = at // A client remains known for as long as it keeps trying.
			}
			key := connectionKey{netip.AddrPortFrom(a.client, a.clientPort), a.virtual, server}
			if before := earlier.attempts[key]; before.halfOpen {
				attempts[i].retried = before.retried || s.showsLaterPacket(a, before)
			}
			next.attempts[key] = attempts[i]
		}
	}
	if s.truncated {
		return next
	}
	for key, a := range earlier.attempts {
		_, isListed := next.attempts[key]
		isRecent := s.readAt.Sub(a.lastPacket) <= clientWindow
		if a.closed && isRecent && !isListed {
			next.attempts[key] = a
			s.attempts[key.server] = append(s.attempts[key.server], a)
		}
	}
	return next
}

// showsLaterPacket reports whether a connection has had a packet since an earlier sample. The kernel keeps an entry for
// some seconds after its timer has reached zero, during which its last packet only seems to advance.
func (s *Sample) showsLaterPacket(a, before attempt) bool {
	hasExpired := s.readAt.Sub(a.lastPacket) >= fixedTimeouts[halfOpenState]
	return !hasExpired && a.lastPacket.Sub(before.lastPacket) > timerError+s.Cost
}
