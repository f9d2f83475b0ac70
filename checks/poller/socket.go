package poller

import (
	"encoding/binary"
	"net/netip"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
)

// A socket is a TCP socket that never blocks. Its system calls bypass the Go scheduler, which has nothing to do for
// them.
type socket int

const noSocket socket = -1

// minEphemeralPort is the lowest port that the kernel can choose for the local end of a connection.
const minEphemeralPort = 1024

// openSocket returns a new socket for connections over a route.
func openSocket(route *connect.Route, t check.Target) (socket, error) {
	family, err := familyOf(route.Address(t).Addr())
	if err != nil {
		return noSocket, err
	}
	const kind = unix.SOCK_STREAM | unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC
	fd, _, errno := unix.RawSyscall(unix.SYS_SOCKET, family, kind, 0)
	if errno != 0 {
		return noSocket, os.NewSyscallError("socket", errno)
	}
	s := socket(fd)
	if err := s.applyRoute(route, t); err != nil {
		s.close()
		return noSocket, err
	}
	return s, nil
}

// applyRoute sets the options of the route, and binds to its source.
func (s socket) applyRoute(route *connect.Route, t check.Target) error {
	hasMark := route.Mark != 0 || t.PathMark != 0
	isBound := route.Interface != "" || route.Source.IsValid()
	if !hasMark && !isBound {
		return route.FamilyFault(route.Address(t))
	}

	effective, err := route.ThroughService(t)
	if err != nil {
		return err
	}
	if err := effective.FamilyFault(route.Address(t)); err != nil {
		return err
	}
	if err := effective.SetOptions(int(s)); err != nil {
		return err
	}
	if !effective.Source.IsValid() {
		return nil
	}
	err = s.callWithAddress(unix.SYS_BIND, netip.AddrPortFrom(effective.Source, 0))
	return os.NewSyscallError("bind", err)
}

// connect starts to connect, or reports the progress: nil once the connection is open, else errInProgress or the reason
// why there is none.
func (s socket) connect(to netip.AddrPort) error { return s.callWithAddress(unix.SYS_CONNECT, to) }

// source returns the local address, which the kernel chooses as soon as connect is called. It is the zero AddrPort if
// there is none.
func (s socket) source() netip.AddrPort {
	name, _ := unix.Getsockname(int(s))
	switch name := name.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(name.Addr), uint16(name.Port))
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(name.Addr), uint16(name.Port))
	}
	return netip.AddrPort{}
}

// isSelfConnected reports whether the socket is connected to itself. That happens when no program listens on a port of
// this machine and the kernel chooses the same port for our end (RFC 9293, 3.5).
func (s socket) isSelfConnected(to netip.AddrPort) bool {
	if to.Port() < minEphemeralPort {
		return false
	}
	var local, remote kernelAddr
	remote.put(to)
	size := uint32(len(local))
	_, _, errno := unix.RawSyscall(unix.SYS_GETSOCKNAME, uintptr(s),
		uintptr(unsafe.Pointer(&local)), uintptr(unsafe.Pointer(&size)))
	return errno == 0 && local == remote
}

// delayACK makes the kernel delay the last packet of the handshake. A check that only connects resets the connection
// before that, so the program of the server does not notice it. Other checks must not use it, because it delays later
// acknowledgements too: a script that writes its response line by line would exit, and lose all but the first.
func (s socket) delayACK() {
	var off int32
	s.setsockopt(unix.IPPROTO_TCP, unix.TCP_QUICKACK, unsafe.Pointer(&off), unsafe.Sizeof(off))
}

func (s socket) closeWithReset() {
	linger := unix.Linger{Onoff: 1}
	s.setsockopt(unix.SOL_SOCKET, unix.SO_LINGER, unsafe.Pointer(&linger), unsafe.Sizeof(linger))
	s.close()
}

func (s socket) close() { unix.RawSyscall(unix.SYS_CLOSE, uintptr(s), 0, 0) }

func (s socket) send(data []byte) (int, error) {
	return s.callWithData(unix.SYS_SENDTO, data, unix.MSG_NOSIGNAL)
}

// receive returns 0 at the end of the stream.
func (s socket) receive(buf []byte) (int, error) { return s.callWithData(unix.SYS_RECVFROM, buf, 0) }

// setsockopt sets an option that a check can do without, so it reports no error.
func (s socket) setsockopt(level, option uintptr, value unsafe.Pointer, size uintptr) {
	unix.RawSyscall6(unix.SYS_SETSOCKOPT, uintptr(s), level, option, uintptr(value), size, 0)
}

// callWithData calls sendto(2) or recvfrom(2), and returns the number of bytes.
func (s socket) callWithData(call uintptr, data []byte, flags uintptr) (int, error) {
	start := unsafe.Pointer(unsafe.SliceData(data))
	n, _, errno := unix.RawSyscall6(call, uintptr(s), uintptr(start), uintptr(len(data)), flags, 0, 0)
	if errno != 0 {
		return 0, errorOf(errno)
	}
	return int(n), nil
}

// callWithAddress calls bind(2) or connect(2).
func (s socket) callWithAddress(call uintptr, addr netip.AddrPort) error {
	var encoded kernelAddr
	size := encoded.put(addr)
	_, _, errno := unix.RawSyscall(call, uintptr(s), uintptr(unsafe.Pointer(&encoded)), size)
	return errorOf(errno)
}

// errorOf converts the errno of a system call. The usual errors are returned without an allocation.
func errorOf(errno unix.Errno) error {
	switch errno {
	case 0:
		return nil
	case unix.EAGAIN:
		return errAgain
	case unix.EINPROGRESS, unix.EALREADY:
		return errInProgress
	case unix.ECONNREFUSED:
		return errRefused
	}
	return errno
}

var (
	errAgain      error = unix.EAGAIN
	errInProgress error = unix.EINPROGRESS
	errRefused    error = unix.ECONNREFUSED
)

// A kernelAddr is a sockaddr_in or a sockaddr_in6 (ip(7), ipv6(7)).
type kernelAddr [unix.SizeofSockaddrInet6]byte

// Both structures begin with the family and the port.
const (
	portOffset = unsafe.Offsetof(unix.RawSockaddrInet4{}.Port)
	ipv4Offset = unsafe.Offsetof(unix.RawSockaddrInet4{}.Addr)
	ipv6Offset = unsafe.Offsetof(unix.RawSockaddrInet6{}.Addr)
	zoneOffset = unsafe.Offsetof(unix.RawSockaddrInet6{}.Scope_id)
)

// familyOf returns the family of an address. It returns an error if the zone names no interface.
func familyOf(ip netip.Addr) (uintptr, error) {
	if ip.Unmap().Is4() {
		return unix.AF_INET, nil
	}
	_, err := connect.ZoneIndex(ip.Zone())
	return unix.AF_INET6, err
}

// put encodes an address, and returns its size. It leaves out an unknown zone, which [familyOf] reports.
func (k *kernelAddr) put(addr netip.AddrPort) (size uintptr) {
	ip := addr.Addr().Unmap()
	binary.BigEndian.PutUint16(k[portOffset:], addr.Port())
	if ip.Is4() {
		octets := ip.As4()
		binary.NativeEndian.PutUint16(k[:], unix.AF_INET)
		copy(k[ipv4Offset:], octets[:])
		return unix.SizeofSockaddrInet4
	}

	octets := ip.As16()
	binary.NativeEndian.PutUint16(k[:], unix.AF_INET6)
	copy(k[ipv6Offset:], octets[:])
	if ip.Zone() != "" {
		zone, _ := connect.ZoneIndex(ip.Zone())
		binary.NativeEndian.PutUint32(k[zoneOffset:], zone)
	}
	return unix.SizeofSockaddrInet6
}
