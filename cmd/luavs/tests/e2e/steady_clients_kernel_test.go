//go:build kernel

package e2e

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"
)

// steadyClients send a request every few milliseconds, and hold one connection open all the time.
type steadyClients struct {
	l       *lab
	port    string // a connection to it starts them
	stop    func()
	served  int
	slowest time.Duration
}

func (l *lab) awaitSignalForClients() *steadyClients {
	signal, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		l.t.Fatal(err)
	}
	c := &steadyClients{l: l}
	_, c.port, _ = net.SplitHostPort(signal.Addr().String())
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		if conn, err := signal.Accept(); err == nil {
			conn.Close()
			c.run(done)
		}
	})
	c.stop = sync.OnceFunc(func() {
		signal.Close()
		close(done)
		running.Wait()
	})
	l.t.Cleanup(c.stop)
	return c
}

func (c *steadyClients) run(done <-chan struct{}) {
	t := c.l.t
	held, err := c.l.dialFrom("client")(t.Context(), "tcp", vipAddr)
	if err != nil {
		t.Errorf("before the move: %v", err)
		return
	}
	defer held.Close()
	for {
		select {
		case <-done:
			held.SetDeadline(time.Now().Add(clientTimeout))
			fmt.Fprint(held, "GET / HTTP/1.0\r\n\r\n")
			if _, err := http.ReadResponse(bufio.NewReader(held), nil); err != nil {
				t.Errorf("the connection from before the move: %v", err)
			}
			return
		default:
		}
		pauseBetweenRequests()
		began := time.Now()
		if _, err := c.l.ask(); err != nil {
			t.Errorf("request at %s: %v", began.Format(time.StampMilli), err)
			continue
		}
		c.served++
		c.slowest = max(c.slowest, time.Since(began))
	}
}

// verify also counts a retransmission as a loss, because a patient client hides a gap of seconds.
func (c *steadyClients) verify() {
	c.stop()
	t := c.l.t
	t.Logf("%d requests were served, the slowest in %v", c.served, c.slowest)
	if c.served == 0 {
		t.Error("no request was served")
	}
	for _, host := range []string{"client", "web1", "web2", "web3"} {
		repeated := c.l.sh(`ip netns exec %s nstat -asz TcpRetransSegs | awk '/^Tcp/ { printf "%%s", $2 }'`, host)
		if repeated != "0" {
			t.Errorf("%s retransmitted %s segments", host, repeated)
		}
	}
}
