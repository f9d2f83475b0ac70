package check_test

import (
	"net"
	"os"
	"syscall"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestResultsOfSystemErrors(t *testing.T) {
	tests := []struct {
		errno syscall.Errno
		want  check.Result
	}{
		{syscall.ECONNREFUSED, checktest.Fail(check.Refused, "connection refused")},
		{syscall.ECONNRESET, checktest.Fail(check.Refused, "connection reset by peer")},
		{syscall.EPIPE, checktest.Fail(check.Refused, "broken pipe")},
		{syscall.ETIMEDOUT, checktest.Fail(check.Timeout, "connection timed out")},
		{syscall.EHOSTUNREACH, checktest.Fail(check.Unreachable, "no route to host")},
		{syscall.ENETUNREACH, checktest.Fail(check.Unreachable, "network is unreachable")},
		{syscall.EHOSTDOWN, checktest.Fail(check.Unreachable, "host is down")},
		{syscall.ENETDOWN, checktest.Fail(check.Unreachable, "network is down")},
		{syscall.ENOPROTOOPT, checktest.Fail(check.Unreachable, "protocol not available")},
		{syscall.ECONNABORTED, checktest.Fail(check.Refused, "software caused connection abort")},
		{
			syscall.EMFILE,
			checktest.Unknown("too many open files: raise the limit of open files (LimitNOFILE in systemd, ulimit -n)"),
		},
		{syscall.ENFILE, checktest.Unknown("too many open files in system: raise fs.file-max")},
		{syscall.ENOBUFS, checktest.Unknown("no buffer space available")},
		{
			syscall.EADDRNOTAVAIL,
			checktest.Unknown("cannot assign requested address: " +
				"the source is not an address of this machine, or no port is free (net.ipv4.ip_local_port_range)"),
		},
		{syscall.EPERM, checktest.Unknown("operation not permitted: a local firewall rule forbids the packet")},
		{
			syscall.EAFNOSUPPORT,
			checktest.Unknown("address family not supported by protocol: the kernel has no such address family"),
		},
	}
	for _, tt := range tests {
		t.Run(tt.errno.Error(), func(t *testing.T) {
			err := &net.OpError{Op: "dial", Net: "tcp", Err: os.NewSyscallError("connect", tt.errno)}
			checktest.Expect(t, check.Start(t.Context()).Failed(err), tt.want)
		})
	}
}

func TestOnlySendingCanMeetARouteThatDiscardsPackets(t *testing.T) {
	for _, tt := range []struct {
		err  error
		want string
	}{
		{os.NewSyscallError("connect", syscall.EINVAL), "unreachable: invalid argument: the route is a blackhole"},
		{syscall.EACCES, "unreachable: permission denied: the route is prohibited"},
		{os.NewSyscallError("socket", syscall.EACCES), "local: permission denied"},
		{os.NewSyscallError("setsockopt", syscall.EINVAL), "local: invalid argument"},
		{os.NewSyscallError("bind", syscall.EINVAL), "local: invalid argument"},
		{&os.PathError{Op: "open", Path: "password", Err: syscall.EACCES}, "local: permission denied"},
	} {
		expect(t, tt.err.Error(), blame(tt.err), tt.want)
	}
}
