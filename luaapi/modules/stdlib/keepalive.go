package stdlib

import (
	"context"
	"net"
	"time"

	"luavs/luaapi/bind/host"
)

// keepAliveConfig gives a silent server up after 150 seconds. With less patience, a short partition would break a slow
// request. A server that has rebooted resets the connection at the first probe.
var keepAliveConfig = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 15 * time.Second, Count: 9}

// keepAlive makes the kernel probe an idle TCP connection, because nothing else tells a task that only reads that its
// server is gone. It does nothing for a health check, which has a deadline, and runs too often to pay for the system calls.
func keepAlive(ctx context.Context, conn net.Conn) {
	_, isOfCheck := host.CheckDeadline(ctx)
	if isOfCheck {
		return
	}
	switch conn := conn.(type) {
	case *net.TCPConn:
		// This fails only if the connection is closed, which its next use reports.
		_ = conn.SetKeepAliveConfig(keepAliveConfig)
	case interface{ NetConn() net.Conn }:
		keepAlive(ctx, conn.NetConn())
	}
}
