package registrytest

import (
	"context"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"

	"luavs/internal/testkit/servertest"
)

// A gate forwards the connections of clients to a registry. Closing it is an outage that costs no restart.
type gate struct {
	t        testing.TB
	addr, to netip.AddrPort
	cancel   context.CancelFunc // nil while it is closed
	running  sync.WaitGroup

	mu                   sync.Mutex
	clients, mostClients int
}

func newGate(t testing.TB, to netip.AddrPort) *gate {
	g := &gate{t: t, addr: servertest.Port(t), to: to}
	t.Cleanup(g.close)
	return g
}

func (g *gate) isOpen() bool { return g.cancel != nil }

func (g *gate) open() {
	if g.isOpen() {
		return
	}
	listener, err := net.Listen("tcp", g.addr.String())
	if err != nil {
		g.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	g.cancel = func() {
		listener.Close()
		cancel()
	}
	g.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			g.running.Go(func() { g.forward(ctx, client) })
		}
	})
}

func (g *gate) close() {
	if g.isOpen() {
		g.cancel()
		g.running.Wait()
		g.cancel = nil
	}
}

func (g *gate) forward(ctx context.Context, client net.Conn) {
	defer client.Close()
	g.countClients(1)
	defer g.countClients(-1)
	server, err := net.Dial("tcp", g.to.String())
	if err != nil {
		return
	}
	defer server.Close()
	ctx, end := context.WithCancel(ctx)
	defer end()
	pass := func(to, from net.Conn) {
		defer end()
		io.Copy(to, from)
	}
	g.running.Go(func() { pass(server, client) })
	g.running.Go(func() { pass(client, server) })
	<-ctx.Done()
}

// countClients changes the number of clients, and returns the highest that it has been.
func (g *gate) countClients(change int) (most int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clients += change
	g.mostClients = max(g.mostClients, g.clients)
	return g.mostClients
}
