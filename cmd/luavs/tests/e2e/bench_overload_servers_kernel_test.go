//go:build kernel && soak

package e2e

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const (
	overloadWorkers  = 2
	overloadWork     = 400 * time.Millisecond // for one request
	overloadQueue    = 15                     // requests, which take three seconds
	overloadCapacity = overloadWorkers * float64(time.Second) / float64(overloadWork)

	dependencyDelay = 1500 * time.Millisecond
	crawlingWork    = 31 * overloadWork
	coldWork        = 3 * overloadWork
	coldRequests    = 20

	overloadHealthPath  = "/healthz"
	unavailableResponse = "HTTP/1.0 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
)

const (
	serverCrawling     serverFault = "crawling"      // a request takes crawlingWork
	serverSlow         serverFault = "slow"          // requests and checks wait for dependencyDelay, without a worker
	serverBroken       serverFault = "broken"        // it responds to everything with 503
	serverHealthBroken serverFault = "health-broken" // it responds to health checks with 503
)

// An overloadServer is a web server with a capacity. Health checks wait in the same queue as requests, but take no time.
// When the queue is full, it responds with 503.
type overloadServer struct {
	kill context.CancelFunc

	fault    atomic.Value // holds a serverFault
	coldLeft atomic.Int32 // counts down the requests that take coldWork
	present  atomic.Int32 // counts the requests that have a worker or wait for one
	workers  chan struct{}
}

// startOverloadServer starts a server on the host that inside runs on. With kernelQueue, it accepts a connection only
// when a worker is free, so that a full queue drops SYNs.
func startOverloadServer(t *testing.T, inside func(func()) error, port uint16, kernelQueue bool) *overloadServer {
	alive, kill := context.WithCancel(t.Context())
	s := &overloadServer{kill: kill, workers: make(chan struct{}, overloadWorkers)}
	at, err := listenInside(alive, inside, port)
	if err != nil {
		t.Fatal(err)
	}
	if !kernelQueue {
		go acceptEach(at, func(c net.Conn) { go s.serve(alive, c) })
		return s
	}
	err = setBacklog(at, overloadQueue)
	if err != nil {
		t.Fatalf("shortening the listen queue of port %d: %v", port, err)
	}
	for range overloadWorkers {
		go acceptEach(at, func(c net.Conn) { s.serve(alive, c) })
	}
	return s
}

func setBacklog(at *net.TCPListener, length int) error {
	raw, err := at.SyscallConn()
	if err != nil {
		return err
	}
	failed := raw.Control(func(fd uintptr) { err = unix.Listen(int(fd), length) })
	return errors.Join(failed, err)
}

func acceptEach(at net.Listener, handle func(net.Conn)) {
	for {
		c, err := at.Accept()
		if err != nil {
			return
		}
		handle(c)
	}
}

func (s *overloadServer) fail(how serverFault) {
	s.fault.Store(how)
	if how == serverKilled {
		s.kill()
	}
}

func (s *overloadServer) is(how serverFault) bool { return s.fault.Load() == how }

func (s *overloadServer) serve(alive context.Context, c net.Conn) {
	defer c.Close()
	stop := context.AfterFunc(alive, func() { c.Close() })
	defer stop()
	buffer := make([]byte, 1024)
	for {
		n, err := c.Read(buffer)
		if err != nil {
			return
		}
		if s.is(serverFrozen) {
			continue
		}
		request := string(buffer[:n])
		io.WriteString(c, s.process(request))
		if request != keepAliveRequest {
			return
		}
	}
}

// process returns the response to a request. As most servers do, it does the work even if the client has left.
func (s *overloadServer) process(request string) string {
	isCheck := strings.HasPrefix(request, "GET "+overloadHealthPath)
	isBrokenPage := isCheck && s.is(serverHealthBroken)
	if isBrokenPage || s.is(serverBroken) {
		return unavailableResponse
	}
	if s.is(serverSlow) {
		time.Sleep(dependencyDelay)
	}
	present := s.present.Add(1)
	defer s.present.Add(-1)
	if present > overloadWorkers+overloadQueue {
		return unavailableResponse
	}
	s.workers <- struct{}{}
	if !isCheck {
		s.work()
	}
	<-s.workers
	return okResponse
}

func (s *overloadServer) work() {
	coldLeft := s.coldLeft.Add(-1)
	switch {
	case s.is(serverCrawling):
		time.Sleep(crawlingWork)
	case coldLeft >= 0:
		time.Sleep(coldWork)
	default:
		time.Sleep(overloadWork)
	}
}
