package connect_test

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/internal/testkit/checktest"
)

// After a stall, the connection has opened and the timeout has passed, and the dialer has noticed neither.
func TestAConnectionThatHasOpenedCountsAfterTheTimeout(t *testing.T) {
	to := checktest.Serve(t, func(c *net.TCPConn) { c.Read(make([]byte, 1)) })
	connectUnnoticed := func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) {
			unix.SetNonblock(int(fd), false)
			defer unix.SetNonblock(int(fd), true)
			peer := &unix.SockaddrInet4{Addr: to.Addr().As4(), Port: int(to.Port())}
			for unix.Connect(int(fd), peer) == unix.EINTR {
			}
		})
	}
	dialer := net.Dialer{Timeout: time.Nanosecond, Control: connectUnnoticed}

	// The timer and the dialer race, and either may win.
	for range 200 {
		conn, err := connect.DialTCP(t.Context(), dialer, to)
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
	}
}

func TestOpenNamesConnectTimeoutOnlyIfThatHasPassed(t *testing.T) {
	silent := check.Target{Addr: checktest.Full(t)}

	_, err := connect.Open(check.Start(t.Context()), connect.Route{ConnectTimeout: time.Millisecond}, silent)
	if err == nil || err.Error() != "no answer within 1ms (not connected)" {
		t.Errorf("at connect_timeout: got %v", err)
	}

	ended, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	_, err = connect.Open(check.Start(ended), connect.Route{ConnectTimeout: time.Hour}, silent)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("at the deadline of the run: got %v, want the error of its context", err)
	}
}
