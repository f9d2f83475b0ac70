//go:build kernel

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

const (
	healthPort  = 81
	requestTime = 20 * time.Millisecond
	okResponse  = "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"

	keepAliveRequest = "GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"
)

// A serverFault is how a server fails.
type serverFault string

const (
	serverKilled serverFault = "killed" // its ports refuse connections
	serverSilent serverFault = "silent" // its cable is pulled
	serverFrozen serverFault = "frozen" // its kernel accepts connections, but it does not respond
)

// A lossServer is a web server that takes requestTime for a request, and no time for a health check.
type lossServer struct {
	l         *lab
	name      string
	oneWorker bool // requests and health checks wait for earlier requests

	alive  context.Context
	kill   context.CancelFunc
	frozen atomic.Bool

	served  atomic.Int64
	checks  atomic.Int64   // connections from the director, on either port
	checked chan time.Time // offers the time of each connection to the health port

	mu        sync.Mutex
	busyUntil time.Time
}

// lossServer starts a server on a host, with a port for clients and the health port.
func (l *lab) lossServer(name string, port uint16, oneWorker bool) *lossServer {
	l.t.Helper()
	s := &lossServer{l: l, name: name, oneWorker: oneWorker, checked: make(chan time.Time)}
	s.alive, s.kill = context.WithCancel(l.t.Context())
	inside := l.threadsOf(name)
	for port, work := range map[uint16]time.Duration{port: requestTime, healthPort: 0} {
		at, err := listenInside(s.alive, inside, port)
		if err != nil {
			l.t.Fatal(err)
		}
		l.t.Cleanup(func() { at.Close() }) // the next server needs the port immediately
		go s.accept(at, work)
	}
	return s
}

// listenInside listens on a port of the host that inside runs on, until ctx ends.
func listenInside(ctx context.Context, inside func(func()) error, port uint16) (*net.TCPListener, error) {
	var at net.Listener
	var err error
	config := net.ListenConfig{KeepAlive: -1}
	config.SetMultipathTCP(false)
	failed := inside(func() { at, err = config.Listen(ctx, "tcp", fmt.Sprintf(":%d", port)) })
	if failed != nil || err != nil {
		return nil, errors.Join(failed, err)
	}
	context.AfterFunc(ctx, func() { at.Close() })
	return at.(*net.TCPListener), nil
}

func (s *lossServer) accept(at net.Listener, work time.Duration) {
	for {
		c, err := at.Accept()
		if err != nil {
			return
		}
		if strings.HasPrefix(c.RemoteAddr().String(), "192.168.31.1:") {
			s.checks.Add(1)
		}
		if work == 0 {
			select {
			case s.checked <- time.Now():
			default:
			}
		}
		go s.respond(c, work)
	}
}

func (s *lossServer) respond(c net.Conn, work time.Duration) {
	defer c.Close()
	stop := context.AfterFunc(s.alive, func() { c.Close() })
	defer stop()
	request := make([]byte, 1024)
	n, err := c.Read(request)
	if err != nil {
		return
	}
	time.Sleep(time.Until(s.schedule(work)))
	if s.frozen.Load() {
		<-s.alive.Done()
		return
	}
	io.WriteString(c, okResponse)
	if work > 0 {
		s.served.Add(1)
	}
	if string(request[:n]) == keepAliveRequest {
		io.Copy(io.Discard, c) // The client closes the connection.
	}
}

// schedule returns when a request that arrives now is finished.
func (s *lossServer) schedule(work time.Duration) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	start := time.Now()
	if s.oneWorker && s.busyUntil.After(start) {
		start = s.busyUntil
	}
	s.busyUntil = start.Add(work)
	return s.busyUntil
}

// nextCheck waits for a connection to the health port, and returns its time.
func (s *lossServer) nextCheck() time.Time {
	s.l.t.Helper()
	select {
	case at := <-s.checked:
		return at
	case <-time.After(servertest.Patience):
		s.l.t.Fatalf("%s is not checked", s.name)
		return time.Time{}
	}
}

// fail makes the server fail until the end of the test.
func (s *lossServer) fail(how serverFault) {
	switch how {
	case serverKilled:
		s.kill()
	case serverFrozen:
		s.frozen.Store(true)
	case serverSilent:
		s.changeBridge(unix.SIOCBRDELIF)
		s.l.t.Cleanup(func() { s.changeBridge(unix.SIOCBRADDIF) })
	}
}

// changeBridge removes the server's link from the bridge, or adds it. Starting ip would delay the clients.
func (s *lossServer) changeBridge(request uint) {
	t := s.l.t
	link, err := net.InterfaceByName("to-" + s.name)
	if err != nil {
		t.Fatal(err)
	}
	bridge, err := unix.NewIfreq("inner")
	if err != nil {
		t.Fatal(err)
	}
	bridge.SetUint32(uint32(link.Index))
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	if err := unix.IoctlIfreq(fd, request, bridge); err != nil {
		t.Fatalf("changing the bridge port of %s: %v", s.name, err)
	}
}
