package api

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"os/user"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// maxConnections limits the connections of each listener, which the whole network may be able to reach.
const maxConnections = 128

// ServeHTTP serves HTTP on l until ctx ends, and returns when all requests have ended. Errors call the
// listener where. A client has 30 seconds to read its answer, and none can keep another one out.
func ServeHTTP(ctx context.Context, l net.Listener, h http.Handler, where string) error {
	srv := &http.Server{
		Handler:           http.MaxBytesHandler(h, 64<<10),
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       requestTimeout,
		WriteTimeout:      requestTimeout + time.Second, // to say that the time is over
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		BaseContext:       func(net.Listener) context.Context { return ctx },
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		ConnState:         new(connections).track,
		ErrorLog:          log.New(withoutHandshakes{}, "", 0),
	}
	ended := make(chan error, 1)
	go func() { ended <- srv.Serve(l) }()
	select {
	case err := <-ended:
		return fmt.Errorf("%s: %w", where, err)
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if srv.Shutdown(grace) != nil {
		srv.Close()
	}
	<-ended
	return ctx.Err()
}

// withoutHandshakes passes lines to the standard log, except failed TLS handshakes: anybody could fill the log with those.
type withoutHandshakes struct{}

func (withoutHandshakes) Write(line []byte) (int, error) {
	if !bytes.HasPrefix(line, []byte("http: TLS handshake error")) {
		log.Print(string(line))
	}
	return len(line), nil
}

// connections are those of a listener, first the one whose state has been the same for the longest time.
type connections struct {
	mu  sync.Mutex
	all []*connection
}

type connection struct {
	net.Conn
	since time.Time
}

// patience is how long a connection may stay in one state while others wait for its place.
const patience = 500 * time.Millisecond

// track makes room for a new connection: it waits until another one ends, or closes one that is idle or slow.
func (cs *connections) track(c net.Conn, state http.ConnState) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for state == http.StateNew && len(cs.all) >= maxConnections {
		if oldest := cs.all[0]; time.Since(oldest.since) > patience {
			oldest.Close()
			cs.all = cs.all[1:]
			continue
		}
		cs.mu.Unlock()
		time.Sleep(patience / 50)
		cs.mu.Lock()
	}
	cs.all = slices.DeleteFunc(cs.all, func(known *connection) bool { return known.Conn == c })
	if state != http.StateClosed && state != http.StateHijacked {
		cs.all = append(cs.all, &connection{c, time.Now()})
	}
}

type connKey struct{}

// peerName returns the user at the other end of the unix socket of a request, or "".
func peerName(ctx context.Context) (name string) {
	c, ok := ctx.Value(connKey{}).(*net.UnixConn)
	if !ok {
		return ""
	}
	if raw, err := c.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) {
			if peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
				name = strconv.Itoa(int(peer.Uid))
			}
		})
	}
	if found, err := user.LookupId(name); err == nil {
		return found.Username
	}
	return name
}
