package proxy

import (
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A rig is a worker with one service and one server. The worker stands still until start is called, so that a test can
// choose what it finds, and its clock moves only when the test sets it.
type rig struct {
	*worker
	t       *testing.T
	clock   atomic.Int64
	service *service
	server  *net.TCPListener
	logged  logLines
}

func newRig(t *testing.T) *rig {
	t.Helper()
	const files = 1024
	r := &rig{t: t, service: newService(ipvs.Service{Scheduler: "fo"}, NoHeader)}
	log := startConnectionLog(r.logged.logger())
	t.Cleanup(log.close)
	r.worker = checktest.Made(t, func(files int64) (*worker, error) {
		return newWorker(r.clock.Load, newFlowBudget(files, 1), newFileBudgets(files), log)
	}, files)
	l, err := listenTCP(servertest.Port(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.close)
	r.service.listeners, l.service = []*listener{l}, r.service
	r.server = r.addServer()
	return r
}

// addServer adds a destination that gets the clients whom all earlier ones have refused.
func (r *rig) addServer() *net.TCPListener {
	r.t.Helper()
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.1:0")))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { l.Close() })
	l.SetDeadline(time.Now().Add(servertest.Patience))
	addr := l.Addr().(*net.TCPAddr).AddrPort()
	r.service.setDestination(ipvs.Destination{Addr: addr, Weight: 1}, addr, false)
	return l
}

// start lets the worker run until the test ends.
func (r *rig) start() {
	go r.run()
	r.t.Cleanup(func() {
		r.service.end()
		r.stop()
	})
}

// opened returns a socket that is closed when the test ends.
func (r *rig) opened(c *net.TCPConn, err error) *net.TCPConn {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(servertest.Patience))
	return c
}

func (r *rig) dial() *net.TCPConn {
	r.t.Helper()
	return r.opened(net.DialTCP("tcp", nil, net.TCPAddrFromAddrPort(r.service.firstListener().addr)))
}

// admit lets the worker accept a client that has dialled. It returns the connection and the server's end of it.
func (r *rig) admit() (*connection, *net.TCPConn) {
	r.t.Helper()
	r.awaitEvent(int32(r.service.firstListener().fd), unix.POLLIN)
	r.accept(r.service.firstListener())
	server := r.opened(r.server.AcceptTCP())
	for _, s := range r.sides {
		if s != nil {
			return s.connection, server
		}
	}
	r.t.Fatal("the worker has no connection")
	return nil, nil
}

// awaitEvent waits until the kernel has an event of poll for a socket, which the worker has yet to handle.
func (r *rig) awaitEvent(fd int32, event int16) {
	r.t.Helper()
	servertest.Await(r.t, func() error {
		socket := []unix.PollFd{{Fd: fd, Events: event}}
		_, err := unix.Poll(socket, 0)
		return servertest.Want(socket[0].Revents&event != 0, "events %#x, error %v", socket[0].Revents, err)
	})
}

// handleUntil handles events until a condition holds. It does nothing that is due by time.
func (r *rig) handleUntil(what string, holds func() bool) {
	r.t.Helper()
	events := make([]unix.EpollEvent, eventsAtOnce)
	servertest.Await(r.t, func() error {
		for _, e := range events[:pollNow(r.poll, events)] {
			r.handle(e)
		}
		r.continueUnfinished()
		r.closeEnded()
		return servertest.Want(holds(), "not so: %s", what)
	})
}

// expectText reads a text from a socket.
func expectText(t *testing.T, from net.Conn, want string) {
	t.Helper()
	got := make([]byte, len(want))
	if n, err := io.ReadFull(from, got); string(got) != want {
		t.Fatalf("got %d bytes of %d, beginning with %.40q: %v", n, len(want), got[:n], err)
	}
}

// A program that is being started has copies of all sockets, and epoll reports a closed socket while there is a copy.
func TestEventsOfAClosedSocketDoNotReachItsSuccessor(t *testing.T) {
	r := newRig(t)
	earlierClient := r.dial()
	earlier, earlierServer := r.admit()
	client := r.dial()
	var copies []int32
	for _, s := range []*side{&earlier.client, &earlier.server} {
		fd := checktest.Made(t, unix.Dup, int(s.fd))
		defer unix.Close(fd)
		copies = append(copies, int32(fd))
	}
	r.end(earlier, endClosed)
	r.closeEnded()
	_, server := r.admit() // it gets the lowest free descriptors, which are those just closed

	checktest.Reset(earlierClient)
	checktest.Reset(earlierServer)
	for _, fd := range copies {
		r.awaitEvent(fd, unix.POLLERR)
	}
	r.start()

	io.WriteString(client, "request")
	expectText(t, server, "request")
	io.WriteString(server, "response")
	expectText(t, client, "response")
}
