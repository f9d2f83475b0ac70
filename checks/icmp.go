package checks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/checks/connect"
)

// Limits of a ping.
const (
	MaxPings    = 100   // echo requests
	MinPingSize = 16    // bytes of data in a request: they identify our replies
	MaxPingSize = 65000 // bytes; fits a packet of IPv4 and of IPv6
)

const (
	defaultPingSize     = 56
	defaultPingInterval = 200 * time.Millisecond
	maxHops             = 255
)

// ICMP passes when a host answers echo requests of ICMP or ICMPv6. It sends up to Count requests, each after Interval
// or as soon as the last one is answered, and needs Replies replies. The zero ICMP sends one request.
//
// It needs CAP_NET_RAW, or a group of the daemon in net.ipv4.ping_group_range, which applies to IPv6 too (icmp(7)).
type ICMP struct {
	connect.Route               // where to send; ICMP has no ports
	Count         int           // 1 to MaxPings; 0 is 1
	Replies       int           // 1 to Count; 0 is 1
	Interval      time.Duration // 0 is 200 ms
	Size          int           // bytes of data, MinPingSize to MaxPingSize; 0 is 56, as with ping(8)
	TTL           int           // largest number of hops, 1 to 255; 0 for the default of the system
}

// A Pong is what a ping measured.
type Pong struct {
	Sent  int             // number of requests
	Trips []time.Duration // round-trip times, one for each reply
}

// Mistakes joins all that is wrong with the settings, each on a line of its own that begins with the name of the
// setting in a policy.
func (c ICMP) Mistakes() error {
	effective := c.withDefaults()
	return errors.Join(
		c.Route.Mistakes(),
		check.BadValueUnless(c.Port == 0, "port", c.Port, "ICMP has no ports"),
		check.BadValueUnless(effective.Count >= 1 && effective.Count <= MaxPings, "count", c.Count,
			"want 1 to %d", MaxPings),
		check.BadValueUnless(effective.Replies >= 1 && effective.Replies <= effective.Count, "replies", c.Replies,
			"want 1 to count, which is %d", effective.Count),
		check.BadValueUnless(effective.Interval > 0, "interval", c.Interval, "want a time above 0"),
		check.BadValueUnless(effective.Size >= MinPingSize && effective.Size <= MaxPingSize, "size", c.Size,
			"want %d to %d bytes", MinPingSize, MaxPingSize),
		check.BadValueUnless(c.TTL >= 0 && c.TTL <= maxHops, "ttl", c.TTL, "want 1 to %d", maxHops),
	)
}

func (c ICMP) withDefaults() ICMP {
	c.Count = cmp.Or(c.Count, 1)
	c.Replies = cmp.Or(c.Replies, 1)
	c.Size = cmp.Or(c.Size, defaultPingSize)
	c.Interval = cmp.Or(c.Interval, defaultPingInterval)
	return c
}

// String returns the identity of the check.
func (c ICMP) String() string {
	var id check.Identity
	id.Word("icmp")
	connect.AddRoute(&id, c.Route)
	id.Number("count", c.Count, 0)
	id.Number("replies", c.Replies, 0)
	id.Duration("interval", c.Interval)
	id.Number("size", c.Size, 0)
	id.Number("ttl", c.TTL, 0)
	return id.String()
}

// Asks returns the address that a check of a server connects to, with port 0.
func (c ICMP) Asks(server netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(c.Route.Asks(server).Addr(), 0)
}

// Check implements [Check].
func (c ICMP) Check(ctx context.Context, t check.Target) check.Result {
	_, result := c.Ping(ctx, t)
	return result
}

// Ping is [ICMP.Check] that also returns its measurements, complete or not.
func (c ICMP) Ping(ctx context.Context, t check.Target) (Pong, check.Result) {
	r := check.Start(ctx)
	p := pinger{ICMP: c.withDefaults()}
	host := c.Route.Address(t).Addr().Unmap()
	if err := p.ping(r, netip.AddrPortFrom(host, 0)); err != nil {
		return p.Pong, r.Failed(err)
	}
	r.AddStep("%s", p.summary())
	return p.Pong, r.Passed()
}

// summary returns the reason of a pass.
func (p Pong) summary() string {
	var sum time.Duration
	for _, trip := range p.Trips {
		sum += trip
	}
	mean := (sum / time.Duration(len(p.Trips))).Round(time.Microsecond)
	if p.Sent == 1 {
		return fmt.Sprintf("answered in %v", mean)
	}
	return fmt.Sprintf("%d of %d answered, in %v on average", len(p.Trips), p.Sent, mean)
}

// Simulate implements [check.Simulator]. A machine that is not dead replies at once.
func (c ICMP) Simulate(ctx context.Context, _ check.Target, reply check.Reply) check.Result {
	if reply.Reach != check.Dead {
		reply = check.Reply{}
	}
	r, err := reply.Start(ctx)
	return r.Result(err)
}
