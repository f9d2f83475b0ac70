package check_test

import (
	"net"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

// denyConnections makes Landlock forbid TCP connections for the thread of the test, which ends with it.
func denyConnections(t *testing.T) {
	runtime.LockOSThread()
	rules := struct{ files, network uint64 }{network: unix.LANDLOCK_ACCESS_NET_CONNECT_TCP}
	fd, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&rules)), unsafe.Sizeof(rules), 0)
	if errno != 0 {
		t.Skipf("needs Linux 6.7 with Landlock: %v", errno)
	}
	defer unix.Close(int(fd))
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	_, _, errno = unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, fd, 0, 0)
	if errno != 0 {
		t.Fatal(errno)
	}
}

func TestADenialByTheSecurityPolicyIsNoProhibitedRoute(t *testing.T) {
	server := net.TCPAddrFromAddrPort(servertest.Port(t))
	prohibited := &net.OpError{Op: "dial", Addr: server, Err: unix.EACCES}
	expect(t, "a route", blame(prohibited), "unreachable: permission denied: the route is prohibited")

	denyConnections(t)
	_, denied := net.DialTCP("tcp", nil, server)

	expect(t, "a denial", blame(denied),
		"local: permission denied: a security policy of the director, such as SELinux, forbids this port")
}
