package proxy

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// If there are no file descriptors for more connections, clients wait for those of others.
func TestClientsWaitForFiles(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7015")
	const limit = 2
	var present atomic.Int32
	var exceeded atomic.Bool
	l.serve(1, func(c net.Conn) {
		if present.Add(1) > limit {
			exceeded.Store(true)
		}
		io.Copy(c, c)
		present.Add(-1)
	})
	l.proxy.files.connections.Store(limit * filesOfConnection)
	var clients []*net.TCPConn
	for range 6 {
		clients = append(clients, l.dial())
	}
	l.await("the server has the first clients", func(ipvs.Entry) bool { return present.Load() >= limit })
	for i, c := range clients {
		io.WriteString(c, "x")
		c.CloseWrite()
		if got, err := io.ReadAll(c); string(got) != "x" || err != nil {
			t.Errorf("client %d: got %q, %v", i, got, err)
		}
	}
	if exceeded.Load() {
		t.Errorf("more than %d connections at once", limit)
	}
}

// A client that does not read makes its server wait, takes no memory, and gets everything in the end.
func TestSlowClient(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7016")
	const size = 64 << 20
	l.serve(1, func(c net.Conn) { io.CopyN(c, zeros{}, size) })
	slow, other := l.dial(), l.dial()
	if _, err := io.ReadFull(other, make([]byte, size)); err != nil {
		t.Errorf("beside the slow client: %v", err)
	}
	if got := l.entry().Stats.OutBytes; got > size*3/2 {
		t.Errorf("the proxy has taken %d bytes for two clients, one of which has read %d", got, size)
	}
	if n, err := io.Copy(io.Discard, slow); n != size || err != nil {
		t.Errorf("got %d bytes, %v", n, err)
	}
}

// Slow downloads beyond the budget of pipes are copied, and pipes that are closed return to the budget.
func TestPipesStayWithinTheirBudget(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7025")
	const budget = 2 * filesOfPipe
	l.proxy.files.pipes.Store(budget)
	l.serve(1, func(c net.Conn) { io.Copy(c, zeros{}) })
	before := openPipeEnds()
	var clients []*net.TCPConn
	for range 8 {
		c := l.dial()
		clients = append(clients, c)
		if _, err := io.CopyN(io.Discard, c, 4<<20); err != nil {
			t.Fatal(err)
		}
	}
	if got := openPipeEnds() - before; got == 0 || got > budget {
		t.Errorf("pipes have %d descriptors, want some and at most %d", got, budget)
	}
	for _, c := range clients {
		checktest.Reset(c)
	}
	l.await("no connection is left", func(e ipvs.Entry) bool { return e.Destinations[0].Active == 0 })
	servertest.Await(t, func() error {
		open, free := openPipeEnds()-before, int(l.proxy.files.pipes.Load())
		return servertest.Want(open+free == budget, "%d descriptors are open and %d free, want %d in all", open, free, budget)
	})
}

func openPipeEnds() (n int) {
	paths, _ := filepath.Glob("/proc/self/fd/*")
	for _, path := range paths {
		if target, _ := os.Readlink(path); strings.HasPrefix(target, "pipe:") {
			n++
		}
	}
	return n
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) { return len(b), nil }

// Each side may end what it sends, and get the rest of what the other side sends.
func TestHalfClosedConnections(t *testing.T) {
	l := newLab(t, "rr", "127.77.0.1:7017")
	received := make(chan string, 1)
	l.serve(1, func(c net.Conn) {
		c.(*net.TCPConn).CloseWrite()
		all, _ := io.ReadAll(c)
		received <- string(all)
	})
	c := l.dial()
	if got, err := io.ReadAll(c); len(got) > 0 || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
	io.WriteString(c, "one ")
	l.await("the first part", func(e ipvs.Entry) bool { return e.Stats.InBytes == 4 })
	io.WriteString(c, "two")
	c.CloseWrite()
	if got := <-received; got != "one two" {
		t.Errorf("the server got %q", got)
	}
}
