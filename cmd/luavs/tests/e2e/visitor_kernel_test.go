//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"luavs/engine/status"
)

// visitor is a client with an open connection to the virtual server.
type visitor struct {
	http   http.Client
	dials  int
	server string // that replies

	mu    sync.Mutex
	ended string // how and when its last connection ended
}

// listened is the connection of a visitor. It records how it ended.
type listened struct {
	net.Conn
	v *visitor
}

func (w listened) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if err != nil {
		w.v.mu.Lock()
		w.v.ended = fmt.Sprintf("%v at %v", err, time.Now().Format(time.StampMilli))
		w.v.mu.Unlock()
	}
	return n, err
}

func (v *visitor) end() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.ended
}

// visit opens a connection from the client to the virtual server. It is closed when the test ends.
func (l *lab) visit() *visitor {
	l.t.Helper()
	v := &visitor{}
	dial := l.dialFrom("client")
	v.http = http.Client{Timeout: clientTimeout, Transport: &http.Transport{
		MaxConnsPerHost: 1,
		DialContext: func(ctx context.Context, network, addr string) (c net.Conn, err error) {
			v.dials++
			c, err = dial(ctx, network, addr)
			return listened{c, v}, err
		},
	}}
	l.t.Cleanup(v.leave)
	name, err := v.ask()
	if err != nil {
		l.t.Fatal(err)
	}
	v.server = name
	return v
}

// ask sends a request on the connection.
func (v *visitor) ask() (string, error) {
	res, err := v.http.Get("http://" + vipAddr + "/")
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, 1024))
	return strings.TrimSpace(string(body)), err
}

func (v *visitor) leave() { v.http.CloseIdleConnections() }

// visitors opens connections until a server has n of them, and returns those.
func (l *lab) visitors(n int, server string) (there []*visitor) {
	l.t.Helper()
	const tries = 100 // for each visitor, since a scheduler may choose by the random port
	for range tries * n {
		if v := l.visit(); v.server == server {
			there = append(there, v)
		} else {
			v.leave()
		}
		if len(there) == n {
			return there
		}
	}
	l.t.Fatalf("%d of %d connections came to %s", len(there), n, server)
	return nil
}

// stay sends a request on each connection. It must still be open, and lead to the same server.
func (l *lab) stay(visitors ...*visitor) {
	l.t.Helper()
	for i, v := range visitors {
		name, err := v.ask()
		if err != nil || name != v.server || v.dials != 1 {
			l.t.Fatalf("visitor %d: %q, %v, over connection %d; the one before ended with %s\n%s",
				i, name, err, v.dials, v.end(), l.sh("ipvsadm -Ln"))
		}
	}
}

// awaitDrain waits until a server drains with so many connections, and returns that drain. The daemon has then
// decided to keep the server for them.
func (d *daemon) awaitDrain(server string, connections int) (drain status.DrainStatus) {
	d.l.t.Helper()
	eventually(d.l.t, fmt.Sprintf("%s drains with %d connections", server, connections), func() bool {
		for _, drain = range d.service().Draining {
			if hostOf(drain.Addr) == server {
				return int(drain.Active) == connections
			}
		}
		return false
	})
	return drain
}
