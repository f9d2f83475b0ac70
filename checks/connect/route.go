package connect

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// A Route says which address a check connects to and how its packets leave this
// machine. The zero Route connects to the target and leaves the rest to the kernel.
type Route struct {
	Addr      netip.Addr // address to connect to; the zero Addr is the target's
	Port      uint16     // port to connect to; 0 is the target's
	Source    netip.Addr // local address; the zero Addr lets the kernel choose
	Interface string     // the interface that packets must use, both ways (SO_BINDTODEVICE); empty for any
	Mark      uint32     // firewall mark of the packets (SO_MARK, needs CAP_NET_ADMIN); 0 is none

	// ConnectTimeout limits the time to open a TCP connection. With zero, only the timeout of the run applies.
	ConnectTimeout time.Duration
}

// Address returns the address that a check of t connects to.
func (r Route) Address(t check.Target) netip.AddrPort {
	at := t.Addr
	if t.PathMark != 0 && t.VIP.IsValid() {
		at = t.VIP
	}
	addr, port := r.Addr, r.Port
	if !addr.IsValid() {
		addr = at.Addr()
	}
	if port == 0 {
		port = at.Port()
	}
	return netip.AddrPortFrom(addr, port)
}

// Mistakes joins all that is wrong with the route whatever this machine has, each on a
// line of its own that begins with the name of the setting in a policy.
func (r Route) Mistakes() error {
	return errors.Join(
		check.BadValueUnless(len(r.Interface) < unix.IFNAMSIZ, "interface", r.Interface, "want a name of at most %d bytes", unix.IFNAMSIZ-1),
		r.familyMistake(r.Addr),
	)
}

// familyMistake returns an error if packets from the source cannot go to addr.
func (r Route) familyMistake(addr netip.Addr) error {
	hasBoth := r.Source.IsValid() && addr.IsValid()
	if hasBoth && r.Source.Unmap().Is4() != addr.Unmap().Is4() {
		return check.BadValuef("source", r.Source, "of another address family than %v", addr)
	}
	return nil
}

// FamilyFault returns a fault on our side if packets from the source cannot go to the
// address.
func (r Route) FamilyFault(to netip.AddrPort) error {
	if err := r.familyMistake(to.Addr()); err != nil {
		return check.Faultf(check.Local, "%v", err)
	}
	// The kernel would report this as it reports a blackhole route.
	isLinkLocal := to.Addr().Unmap().Is6() && to.Addr().IsLinkLocalUnicast()
	if isLinkLocal && cmp.Or(to.Addr().Zone(), r.Source.Zone(), r.Interface) == "" {
		return check.Faultf(check.Local, "%v is link-local: set interface", to.Addr())
	}
	return nil
}

// Dialer returns a dialer for TCP connections over the route. They have no keep-alive:
// no connection of a check lives that long.
func (r Route) Dialer() *net.Dialer {
	d := &net.Dialer{KeepAlive: -1, Timeout: r.ConnectTimeout}
	if r.Source.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(r.Source, 0))
	}
	if r != (Route{}) {
		d.Control = func(_, _ string, c syscall.RawConn) (err error) {
			if fault := c.Control(func(fd uintptr) { err = r.SetOptions(int(fd)) }); fault != nil {
				return fault
			}
			return err
		}
	}
	return d
}

// SetOptions sets the socket options of the route on a socket that is not bound yet.
func (r Route) SetOptions(fd int) error {
	if r.Interface != "" {
		if err := unix.BindToDevice(fd, r.Interface); err != nil {
			return check.Faultf(check.Local, "interface %s: %v", r.Interface, err)
		}
	}
	if r.Source.IsValid() {
		// The kernel chooses the port when it knows the other end (ip(7)), so connections to
		// many servers can share one. Older kernels do not have the option.
		_ = unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_BIND_ADDRESS_NO_PORT, 1)
	}
	if r.Mark != 0 {
		if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_MARK, int(r.Mark)); err != nil {
			return check.Faultf(check.Local, "mark %d: %v: it needs CAP_NET_ADMIN", r.Mark, err)
		}
	}
	return nil
}

// AddRoute adds the settings of a route to an identity.
func AddRoute(id *check.Identity, r Route) {
	if r.Addr.IsValid() {
		id.Field("addr", r.Addr.String())
	}
	id.Number("port", int(r.Port), 0)
	if r.Source.IsValid() {
		id.Field("source", r.Source.String())
	}
	id.Field("interface", r.Interface)
	id.Number("mark", int(r.Mark), 0)
	if r.ConnectTimeout > 0 {
		id.Field("connect_timeout", r.ConnectTimeout.String())
	}
}

// Asks returns the address that a check of a server connects to. Checks with the same
// settings and the same address can share their runs.
func (r Route) Asks(server netip.AddrPort) netip.AddrPort {
	return r.Address(check.Target{Addr: server})
}
