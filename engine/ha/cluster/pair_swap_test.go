package cluster_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/gossip"
)

// A slowLink carries 100 kB a second on each connection, in each direction.
type slowLink struct {
	carried atomic.Int64

	// dropsValues breaks each connection on which a large value is sent.
	dropsValues atomic.Bool
}

// slowDown puts the directors that start from now on behind a slow link.
func (c *testCluster) slowDown() *slowLink {
	link := &slowLink{}
	c.adjust = func(o *cluster.Options) { o.Host = slowHost{o.Host, link} }
	return link
}

func (l *slowLink) carry(size int) {
	time.Sleep(time.Duration(size) * 10 * time.Microsecond)
	l.carried.Add(int64(size))
}

type slowHost struct {
	gossip.Host
	link *slowLink
}

func (h slowHost) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	conn, err := h.Host.Dial(ctx, from, to)
	return slowConn{conn, h.link}, err
}

type slowConn struct {
	net.Conn
	link *slowLink
}

func (c slowConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.link.carry(n)
	return n, err
}

func (c slowConn) Write(data []byte) (int, error) {
	if c.link.dropsValues.Load() && len(data) > len(largeValue) {
		return 0, errors.New("the link is broken")
	}
	for part := range slices.Chunk(data, 10_000) {
		c.link.carry(len(part))
		if _, err := c.Conn.Write(part); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

// largeValue takes half a second on a slow link.
var largeValue = []byte(strconv.Quote(strings.Repeat("x", 50_000)))

func (d *director) putLargeValues(count int) {
	for n := range count {
		d.Values.Put(keyOf(n), largeValue, 0)
	}
}

// The receiver of the values gives a command too, because each director sends its own.
func TestACommandOvertakesStoredValues(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		const valueCount = 10
		c.slowDown()
		lb1, lb2 := c.joinTwo()
		lb1.putLargeValues(valueCount)
		propagate()

		for n, d := range []*director{lb1, lb2} {
			givenAt := time.Now()
			put(d.Overrides, n, "1")
			c.expect("result of Sync on "+d.Name, d.Overrides.Sync(c.Context()), true)
			c.expectAtMost("milliseconds on "+d.Name, int(time.Since(givenAt).Milliseconds()), 200)
		}
		c.expect("the command has arrived", has(lb2.Overrides, 0), true)
		c.expect("the values have arrived with it", has(lb2.Values, 0), false)
		c.expect("peer without the values", lb1.peerState(), cluster.PeerBehind)

		time.Sleep(time.Minute)
		c.expect("the values have arrived in the end", has(lb2.Values, valueCount-1), true)
		c.expect("the command outlasts their older state", has(lb2.Overrides, 0), true)
		c.expect("peer in the end", lb1.peerState(), cluster.PeerAgrees)
	})
}

func TestCommandsDoNotCarryUnchangedValues(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		link := c.slowDown()
		lb1, lb2 := c.joinTwo()
		lb1.putLargeValues(2)
		time.Sleep(time.Minute)
		link.carried.Store(0)

		put(lb1.Overrides, 0, "1")
		put(lb2.Overrides, 1, "1")
		time.Sleep(time.Minute)

		c.expectAtMost("bytes on the link", int(link.carried.Load()), len(largeValue))
		c.expect("peer of lb1", lb1.peerState(), cluster.PeerAgrees)
		c.expect("peer of lb2", lb2.peerState(), cluster.PeerAgrees)
	})
}

func TestLargeValuesMergeBothWays(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		c.slowDown()
		lb1 := c.start(1)
		lb1.putLargeValues(2)
		lb2 := c.start(2)
		c.expect("lb2 starts with the values of its peer", has(lb2.Values, 1), true)

		lb1.Values.Put(keyOf(0), nil, 0)
		put(lb2.Values, 2, "1")
		time.Sleep(5 * time.Second)

		for _, d := range []*director{lb1, lb2} {
			got := []bool{has(d.Values, 0), has(d.Values, 1), has(d.Values, 2)}
			c.expect("values of "+d.Name, got, []bool{false, true, true})
		}
	})
}

func TestValuesThatCannotBeSentAreAProblem(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		link := c.slowDown()
		lb1, _ := c.joinTwo()

		link.dropsValues.Store(true)
		lb1.putLargeValues(1)
		propagate()
		c.expectProblems(lb1, "lb2 gets commands, but no stored values: the link is broken")

		link.dropsValues.Store(false)
		time.Sleep(15 * time.Second)
		c.expectProblems(lb1)
	})
}

func TestADirectorSendsItsLastValuesWhenItStops(t *testing.T) {
	withPeers(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		lb1.putLargeValues(1)
		lb1.stop()
		propagate()

		c.expect("the value has arrived", has(lb2.Values, 0), true)
	})
}
