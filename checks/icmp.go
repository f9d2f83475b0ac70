package checks

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sys/unix"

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

// A pinger is one run of an [ICMP] check, whose defaults must be filled in.
type pinger struct {
	ICMP
	Pong

	socket *datagramSocket
	isIPv6 bool

	// isRaw is true for a raw socket, which can receive the replies to other programs too, and includes IPv4 headers.
	isRaw bool

	// id identifies the requests on a raw socket. On any other, the kernel replaces it.
	id uint16

	// data is the payload of every request. It begins with random bytes, by which replies are recognized.
	data []byte

	// buf has room for one reply.
	buf []byte

	// sentAt holds the time of each request, by sequence number. It is zero once the reply has arrived.
	sentAt []time.Time
}

// ping sends and receives until there are enough replies or the run ends.
func (p *pinger) ping(r *check.Run, host netip.AddrPort) error {
	p.isIPv6 = host.Addr().Is6()
	p.id = uint16(rand.Uint32())
	if err := p.open(r, host); err != nil {
		return err
	}
	defer p.socket.close()
	if err := p.setOptions(); err != nil {
		return os.NewSyscallError("setsockopt", err)
	}

	p.data = make([]byte, p.Size)
	p.buf = make([]byte, maxIPv4Header+echoHeaderSize+p.Size)
	for i := range MinPingSize {
		p.data[i] = byte(rand.Uint32())
	}
	for len(p.Trips) < p.Replies {
		err := p.exchange(r)
		r.Steps = append(r.Steps[:0], fmt.Sprintf("%d of %d answered", len(p.Trips), p.Sent))
		if err != nil {
			return err
		}
	}
	return nil
}

// exchange sends the next request, if any, and waits for a reply to any request or until it is time for the next one.
func (p *pinger) exchange(r *check.Run) error {
	if p.Sent < p.Count {
		if err := p.sendRequest(); err != nil {
			return err
		}
		p.Sent++
		p.sentAt = append(p.sentAt, time.Now())
	}
	if p.Sent >= p.Count {
		return p.awaitReply(r.Context, time.Time{})
	}

	err := p.awaitReply(r.Context, time.Now().Add(p.Interval))
	isNextRequestDue := errors.Is(err, os.ErrDeadlineExceeded) && r.Context.Err() == nil
	if isNextRequestDue {
		return nil
	}
	return err
}

// awaitReply waits for a reply to any open request. If the deadline is zero, only ctx limits the wait.
func (p *pinger) awaitReply(ctx context.Context, deadline time.Time) error {
	if err := p.socket.setReadDeadline(ctx, deadline); err != nil {
		return err
	}
	for {
		n, err := p.socket.receiveInto(p.buf)
		if isAdvisory(err) {
			continue
		}
		if err != nil {
			return err
		}
		isAccepted := p.accept(p.buf[:n])
		if isAccepted {
			return nil
		}
	}
}

// sendRequest sends the next request. The kernel may report on an earlier one instead of sending.
func (p *pinger) sendRequest() error {
	for {
		err := p.socket.send(echoRequest(p.isIPv6, p.id, uint16(p.Sent), p.data))
		if !isAdvisory(err) {
			return err
		}
	}
}

// isAdvisory reports whether err is how a ping socket reports an ICMP redirect or source quench. Neither means that the
// host is unreachable: a router that sends a redirect also forwards the request (RFC 792).
func isAdvisory(err error) bool { return errors.Is(err, unix.EREMOTEIO) }

// accept reports whether a packet is the first reply to one of our requests, and counts it.
func (p *pinger) accept(packet []byte) bool {
	if p.isRaw && !p.isIPv6 {
		packet = skipIPv4Header(packet)
	}
	reply, ok := readEchoReply(p.isIPv6, packet)
	if !ok || !p.isAwaited(reply) {
		return false
	}
	p.Trips = append(p.Trips, time.Since(p.sentAt[reply.sequence]))
	p.sentAt[reply.sequence] = time.Time{}
	return true
}

// isAwaited reports whether a reply belongs to a request of this run that has had no reply yet.
func (p *pinger) isAwaited(reply echoReply) bool {
	hasOtherID := p.isRaw && reply.id != p.id
	if hasOtherID || !bytes.Equal(reply.data, p.data) {
		return false
	}
	wasSent := int(reply.sequence) < len(p.sentAt)
	return wasSent && !p.sentAt[reply.sequence].IsZero()
}

// open opens a socket for echo requests only. If this process may not have one, it opens a raw socket.
func (p *pinger) open(r *check.Run, host netip.AddrPort) (err error) {
	protocol := unix.IPPROTO_ICMP
	if p.isIPv6 {
		protocol = unix.IPPROTO_ICMPV6
	}
	p.socket, err = openDatagrams(r, p.Route, host, unix.SOCK_DGRAM, protocol)
	if !needsRawSocket(err) {
		return err
	}

	p.isRaw = true
	p.socket, err = openDatagrams(r, p.Route, host, unix.SOCK_RAW, protocol)
	if errors.Is(err, unix.EPERM) {
		return check.Faultf(check.Local,
			"%v: ICMP needs the daemon's group in net.ipv4.ping_group_range, or CAP_NET_RAW", unix.EPERM)
	}
	return err
}

// needsRawSocket reports whether an error means that this process may not have a socket for echo requests. A route can
// cause the same errno, but not while the socket is being set up.
func needsRawSocket(err error) bool {
	setup, isSetupError := errors.AsType[*os.SyscallError](err)
	if !isSetupError {
		return false
	}
	return setup.Err == unix.EACCES || setup.Err == unix.EPROTONOSUPPORT
}

// setOptions sets the options that only ICMP sockets have.
func (p *pinger) setOptions() error {
	if p.isRaw {
		if err := p.socket.filterReplies(p.isIPv6, p.id); err != nil {
			return err
		}
	}
	if p.TTL > 0 {
		return p.socket.setTTL(p.isIPv6, p.TTL)
	}
	return nil
}
