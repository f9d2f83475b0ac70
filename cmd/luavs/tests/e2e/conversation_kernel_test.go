//go:build kernel

package e2e

import (
	"net"
	"testing"
	"time"
)

// serveConversations runs a server until the test ends, and returns its port. Each connection is handled by
// talk, which must not take long.
func serveConversations(t *testing.T, addr string, talk func(net.Conn)) (port string) {
	t.Helper()
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				c.SetDeadline(time.Now().Add(clientTimeout))
				talk(c)
			}()
		}
	}()
	_, port, _ = net.SplitHostPort(ln.Addr().String())
	return port
}
