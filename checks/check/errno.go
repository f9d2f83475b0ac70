package check

import (
	"cmp"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
)

// remoteErrnos are the errors for which the server, or the network on the way to it, is to blame (connect(2), tcp(7)).
// All others, such as no free descriptor, no free port or a local firewall rule, are faults on our side.
var remoteErrnos = map[syscall.Errno]Cause{
	syscall.ECONNREFUSED: Refused,
	syscall.ECONNRESET:   Refused,
	syscall.ECONNABORTED: Refused,
	syscall.EPIPE:        Refused,
	syscall.ETIMEDOUT:    Timeout,
	syscall.ENETUNREACH:  Unreachable,
	syscall.EHOSTUNREACH: Unreachable,
	syscall.EHOSTDOWN:    Unreachable,
	syscall.ENETDOWN:     Unreachable,
	syscall.ENOPROTOOPT:  Unreachable, // ICMP protocol unreachable
	syscall.ENONET:       Unreachable, // ICMP host isolated
}

// routeErrnos are the errors of the routes and rules that discard packets, with their explanations. EACCES is also how
// the kernel reports a router that prohibits an IPv6 packet.
var routeErrnos = map[syscall.Errno]string{
	syscall.EINVAL: "the route is a blackhole",
	syscall.EACCES: "the route is prohibited",
}

// setupCalls prepare a socket. They use no route, so the same errors are faults on our side.
var setupCalls = []string{"socket", "setsockopt", "bind"}

// classify returns the cause and the text of an error of a connection.
func classify(err error) (Cause, string) {
	text := PlainError(err)
	if explanation := explainLocalRefusal(err); explanation != "" {
		return Local, text + ": " + explanation
	}
	if explanation := explainRouteError(err); explanation != "" {
		return Unreachable, text + ": " + explanation
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	return cmp.Or(remoteErrnos[errno], Local), text
}

// explainRouteError explains an error that a route or rule causes by discarding packets. It returns "" for any other
// error.
func explainRouteError(err error) string {
	if call, ok := errors.AsType[*os.SyscallError](err); ok && slices.Contains(setupCalls, call.Syscall) {
		return ""
	}
	if _, isFileError := errors.AsType[*os.PathError](err); isFileError {
		return ""
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	return routeErrnos[errno]
}

// PlainError returns the text of err without addresses and names of system calls.
func PlainError(err error) string {
	errno, isErrno := errors.AsType[syscall.Errno](err)
	if !isErrno {
		return err.Error()
	}
	if hint, ok := errnoHints[errno]; ok {
		return errno.Error() + ": " + hint
	}
	return errno.Error()
}

// errnoHints say what to do about faults of the director.
var errnoHints = map[syscall.Errno]string{
	syscall.EMFILE:       "raise the limit of open files (LimitNOFILE in systemd, ulimit -n)",
	syscall.ENFILE:       "raise fs.file-max",
	syscall.EPERM:        "a local firewall rule forbids the packet",
	syscall.EAFNOSUPPORT: "the kernel has no such address family",
	syscall.EADDRNOTAVAIL: "the source is not an address of this machine, " +
		"or no port is free (net.ipv4.ip_local_port_range)",
}

// explainLocalRefusal explains why the director has refused to connect, where the kernel reports that with the error
// of a route. It returns "" for any other error, and needs the addresses in a [net.OpError] to tell.
func explainLocalRefusal(err error) string {
	dial, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return ""
	}
	var source netip.Addr
	if local, ok := dial.Source.(interface{ AddrPort() netip.AddrPort }); ok {
		source = local.AddrPort().Addr().Unmap()
	}
	server, isTCP := dial.Addr.(*net.TCPAddr)

	switch {
	case errors.Is(err, syscall.EINVAL) && source.IsLoopback():
		return "a loopback source cannot reach another machine"
	case errors.Is(err, syscall.ENETUNREACH) && source.Is4() && isForeign(source):
		return "the source is not an address of this machine"
	case errors.Is(err, syscall.EACCES) && isTCP && isPortDenied(server.Port):
		return "a security policy of the director, such as SELinux, forbids this port"
	}
	return ""
}

// isForeign reports whether a source has no route even to itself. With net.ipv4.ip_nonlocal_bind, a socket can be bound
// to an address that the machine does not have, such as the VIP on a backup. It sends no packet.
func isForeign(source netip.Addr) bool {
	self := &net.UDPAddr{IP: source.AsSlice()}
	conn, err := net.DialUDP("udp", self, self)
	if err == nil {
		conn.Close()
	}
	return errors.Is(err, syscall.ENETUNREACH)
}

// isPortDenied reports whether a security module forbids TCP connections to a port. It sends no packet: the kernel
// rejects an IPv6 multicast address after it has asked those modules, and before it looks for a route.
func isPortDenied(port int) bool {
	fd, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer syscall.Close(fd)
	multicast := &syscall.SockaddrInet6{Addr: [net.IPv6len]byte(net.IPv6interfacelocalallnodes), Port: port}
	return syscall.Connect(fd, multicast) == syscall.EACCES
}
