//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"slices"
	"time"
)

// keptConnections is enough for a server with a quarter of the weight to get a connection.
const keptConnections = 8

// A recipePool is a client with keep-alive, such as a browser or a front proxy. It replaces a connection only when that
// fails, so weight 0 does not move it.
type recipePool struct {
	clients *recipeClients
	conns   [keptConnections]net.Conn
	last    []string // the responses of the last round
}

// openPool returns a pool that has at least one connection to a server.
func (c *recipeClients) openPool(server string) *recipePool {
	c.t.Helper()
	p := &recipePool{clients: c}
	p.expectSomeOn(server)
	return p
}

// round sends a request on each connection, and returns the servers that respond.
func (p *recipePool) round() []string {
	var got []string
	for i := range p.conns {
		got = append(got, p.request(i))
	}
	if !slices.Equal(got, p.last) {
		fmt.Fprintf(&p.clients.history, "%s, the pool: %q\n", time.Now().Format(time.TimeOnly), got)
	}
	p.last = got
	return got
}

// request repeats a request on a new connection if the kept one fails, as browsers do.
func (p *recipePool) request(i int) (server string) {
	if kept := p.conns[i]; kept != nil {
		server = serverBehind(kept)
		if server != noServer {
			return server
		}
		kept.Close()
	}
	server, p.conns[i] = p.clients.connect(time.Hour)
	return server
}

func (p *recipePool) expectSomeOn(server string) {
	p.clients.t.Helper()
	got := p.round()
	if !slices.Contains(got, server) {
		p.clients.t.Fatalf("the pool gets %q, want a response of %s", got, server)
	}
}

// expectMove keeps the pool busy until all its responses come from the given servers, which must happen within a limit.
func (p *recipePool) expectMove(limit time.Duration, servers ...string) {
	p.clients.t.Helper()
	isWrong := func(server string) bool { return !slices.Contains(servers, server) }
	for start := time.Now(); time.Since(start) < limit; time.Sleep(time.Second) {
		got := p.round()
		if !slices.ContainsFunc(got, isWrong) {
			return
		}
	}
	p.clients.t.Fatalf("after %v the pool gets %q, want only %q", limit, p.last, servers)
}
