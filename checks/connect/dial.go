package connect

import (
	"context"
	"net"
	"syscall"
	"time"

	"luavs/checks/check"
)

// Dial opens a connection that ends with the context of the run. The caller calls
// closeConn.
func Dial(r *check.Run, route Route, t check.Target) (conn *net.TCPConn, closeConn func(), err error) {
	conn, err = Open(r, route, t)
	if err != nil {
		return nil, nil, err
	}
	release := Attach(r, conn)
	return conn, func() {
		release()
		Close(conn)
	}, nil
}

// Open opens a connection. Use [Attach] to end it with a run.
func Open(r *check.Run, route Route, t check.Target) (*net.TCPConn, error) {
	to := route.Address(t)
	route, err := route.ThroughService(t)
	if err == nil {
		err = route.FamilyFault(to)
	}
	if err != nil {
		return nil, err
	}
	check.TranscriptOf(r.Context).Connecting(to)
	r.Contact = check.NoContact // Of several connections, the last one counts.
	c, err := DialTCP(r.Context, *route.Dialer(), to)
	if err == errNotConnected {
		return nil, check.Faultf(check.Timeout, "no answer within %v (not connected)", route.ConnectTimeout)
	}
	if err != nil {
		return nil, err
	}
	r.AddStep("connected")
	r.Contact = check.Accepted
	return c.(*net.TCPConn), nil
}

// Attach makes reads and writes on a connection fail once the context of the run has
// ended. Release undoes that; it returns false if the context has ended or release was
// called before.
func Attach(r *check.Run, conn interface{ SetDeadline(time.Time) error }) (release func() bool) {
	return context.AfterFunc(r.Context, func() { conn.SetDeadline(time.Unix(1, 0)) })
}

// Close closes a connection. It first discards data that has arrived and was not read:
// otherwise the kernel would send a reset (RFC 2525, 2.17), which servers log.
func Close(conn *net.TCPConn) {
	defer conn.Close()
	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}
	raw.Control(func(fd uintptr) {
		buf := make([]byte, 4<<10)
		for range 16 { // no endless sender keeps us
			if n, err := syscall.Read(int(fd), buf); n <= 0 || err != nil {
				return
			}
		}
	})
}
