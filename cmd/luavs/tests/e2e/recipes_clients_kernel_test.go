//go:build kernel

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"
)

// A demand says how many clients arrive in a second, and how long each keeps its connection after the response.
type demand struct {
	rate  float64
	stays time.Duration
}

func shortConnections(rate float64) demand { return demand{rate, 20 * time.Millisecond} }

// noServer stands for the server of a client that got no response.
const noServer = "no server"

// recipeClients are the clients of a recipeSite. A failed test prints what they got.
type recipeClients struct {
	t       *testing.T
	dial    func(context.Context, string, string) (net.Conn, error)
	random  *rand.Rand
	history strings.Builder
}

func newRecipeClients(l *lab) *recipeClients {
	c := &recipeClients{t: l.t, dial: l.dialFrom("client"), random: rand.New(rand.NewPCG(1, 1))}
	l.t.Cleanup(func() {
		if l.t.Failed() {
			l.t.Logf("the clients got:\n%s", &c.history)
		}
	})
	return c
}

// connect sends a request on a new connection, which it closes after a time or at the end of the test.
func (c *recipeClients) connect(stays time.Duration) (server string, conn net.Conn) {
	ctx, cancel := context.WithTimeout(c.t.Context(), clientTimeout)
	defer cancel()
	conn, err := c.dial(ctx, "tcp", "10.0.0.1:80")
	if err != nil {
		return noServer, nil
	}
	server = serverBehind(conn)
	time.AfterFunc(stays, func() { conn.Close() })
	c.t.Cleanup(func() { conn.Close() })
	return server, conn
}

func serverBehind(conn net.Conn) string {
	conn.SetDeadline(time.Now().Add(clientTimeout))
	io.WriteString(conn, "GET / HTTP/1.1\r\nHost: web\r\n\r\n")
	res, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return noServer
	}
	name, err := io.ReadAll(res.Body)
	if err != nil {
		return noServer
	}
	return string(name)
}

func (c *recipeClients) awaitService() {
	c.t.Helper()
	eventually(c.t, "a client gets a response", func() bool {
		server, _ := c.connect(0)
		return server != noServer
	})
}

// send lets clients arrive at random moments for a period. None waits for another.
func (c *recipeClients) send(d demand, period time.Duration) clientCount {
	got := clientCount{t: c.t, byServer: map[string]int{}}
	var mu sync.Mutex
	var clients sync.WaitGroup
	start := time.Now()
	for next := time.Duration(0); next < period; got.total++ {
		clients.Go(func() {
			server, _ := c.connect(d.stays)
			mu.Lock()
			defer mu.Unlock()
			got.byServer[server]++
		})
		next += time.Duration(c.random.ExpFloat64() / d.rate * float64(time.Second))
		time.Sleep(min(next, period) - time.Since(start))
	}
	clients.Wait()
	fmt.Fprintf(&c.history, "%s, %g a second for %v: %v\n", start.Format(time.TimeOnly), d.rate, period, got.byServer)
	return got
}

// sendUntil lets clients arrive until a server gets one.
func (c *recipeClients) sendUntil(d demand, server string) {
	c.t.Helper()
	eventually(c.t, server+" gets a client", func() bool { return c.send(d, 2*time.Second).byServer[server] > 0 })
}

// A clientCount says how many clients each server got.
type clientCount struct {
	t        *testing.T
	total    int
	byServer map[string]int
}

func (c clientCount) percent(server string) float64 {
	return 100 * float64(c.byServer[server]) / float64(c.total)
}

func (c clientCount) expectAllServed() {
	c.t.Helper()
	if c.byServer[noServer] > 0 {
		c.t.Fatalf("%d of %d clients got no response", c.byServer[noServer], c.total)
	}
}

// expect requires that all clients were served, and that the percentage of a server is within a range.
func (c clientCount) expect(server string, low, high float64) {
	c.t.Helper()
	c.expectAllServed()
	got := c.percent(server)
	if got < low || got > high {
		c.t.Fatalf("%s got %.1f%% of %d clients, want %g%% to %g%%", server, got, c.total, low, high)
	}
}
