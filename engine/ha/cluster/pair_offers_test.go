package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/gossip"
	"luavs/engine/ha/simnet"
	"luavs/engine/model/history"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

const largeSiteSize = 5000

func enlarged(s *site) {
	for i := range largeSiteSize {
		offered := s.Services["web"]
		offered.Servers, offered.ServersOrSelf = uint32(i), uint32(i)
		s.Services[fmt.Sprintf("tcp 10.0.0.1:%d", 1000+i)] = offered
	}
}

// A countingHost adds up the bytes on the connections that it opens. It leaves out the probes, which never change.
type countingHost struct {
	gossip.Host
	bytes *atomic.Int64
}

func (h countingHost) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	conn, err := h.Host.Dial(ctx, from, to)
	return countingConn{conn, h.bytes}, err
}

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c countingConn) Read(buffer []byte) (int, error) {
	n, err := c.Conn.Read(buffer)
	c.bytes.Add(int64(n))
	return n, err
}

func (c countingConn) Write(data []byte) (int, error) {
	c.bytes.Add(int64(len(data)))
	return c.Conn.Write(data)
}

func TestOffersTravelOnlyWhenTheyChange(t *testing.T) {
	servertest.Slow(t)
	withPeers(t, func(c *testCluster) {
		var bytes atomic.Int64
		c.adjust = func(o *cluster.Options) { o.Host = countingHost{o.Host, &bytes} }
		lb1, lb2 := c.joinTwo()
		trafficOf := func(all sites) int {
			bytes.Store(0)
			all.run(time.Minute)
			return int(bytes.Load())
		}
		idle := trafficOf(sites{})
		agreeing := sites{lb1: newSite(enlarged), lb2: newSite(enlarged)}
		differing := sites{lb1: newSite(enlarged), lb2: newSite(enlarged, withoutDB)}
		agreeing.run(time.Minute)

		c.expectAtMost("bytes while they agree", trafficOf(agreeing), 2*idle)
		c.expectAtMost("bytes for one change", trafficOf(differing), 3*idle)
		c.expect("differences", lb1.differences(), "service [db]")
		c.expectAtMost("bytes while they differ", trafficOf(differing), 2*idle)

		lb2.stop()
		lb2 = c.join(2)
		sites{lb1: newSite(enlarged), lb2: newSite(enlarged, withoutDB)}.run(2 * reportEvery)
		c.expect("differences on a peer that has lost the table", lb2.differences(), "service [db] here")
	})
}

// BenchmarkDrainBetweenPeers measures how long a command takes to reach the peer, and the traffic of that. A pair that
// compares nothing exchanges what 0.16.0 did, apart from one empty field.
func BenchmarkDrainBetweenPeers(b *testing.B) {
	b.Run("nothing compared", func(b *testing.B) { benchmarkDrain(b, func(*cluster.Group) {}) })
	b.Run("5000 virtual servers", func(b *testing.B) {
		s := newSite(enlarged)
		benchmarkDrain(b, func(g *cluster.Group) {
			g.ReportRouters(s.routers)
			g.ReportOffers(s.Offers)
		})
	})
}

func benchmarkDrain(b *testing.B, report func(*cluster.Group)) {
	var bytes atomic.Int64
	groups := startRealTimePair(b, &bytes)
	for _, g := range groups {
		g.ReportVIPs(map[string]cluster.VIPState{webVIP: cluster.VIPUnknown})
		report(g)
	}
	propagate()
	bytes.Store(0)

	// Without a rest, the result would be the pause in which a director gathers changes after a swap.
	const rest = 100 * time.Millisecond
	var delays []time.Duration
	for b.Loop() {
		time.Sleep(rest)
		began := time.Now()
		value := strconv.Itoa(len(delays))
		put(groups[0].Overrides, 0, value)
		for valueOf(groups[1].Overrides, 0) != value {
			time.Sleep(100 * time.Microsecond)
		}
		delays = append(delays, time.Since(began))
	}
	slices.Sort(delays)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(delays[len(delays)/2].Microseconds()), "median-µs")
	b.ReportMetric(float64(bytes.Load())/float64(len(delays)), "wire-B/op")
}

func startRealTimePair(b *testing.B, bytes *atomic.Int64) (groups []*cluster.Group) {
	var spec cluster.Spec
	spec.SecretFile = filepath.Join(b.TempDir(), "secret")
	checktest.Write(b, spec.SecretFile, []byte(strings.Repeat("x", 32)))
	spec.Peers = []netip.AddrPort{
		netip.AddrPortFrom(addrOf(1), cluster.DefaultPeerPort),
		netip.AddrPortFrom(addrOf(2), cluster.DefaultPeerPort),
	}
	network := simnet.NewNetwork()
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	for _, peer := range spec.Peers {
		g := cluster.New(cluster.Options{
			Name:    peer.Addr().String(),
			Log:     slog.New(slog.DiscardHandler),
			History: &history.Log{},
			Saver:   &savedState{},
			Host:    countingHost{network.Host(peer.Addr()), bytes},
		})
		running.Go(func() { g.Run(b.Context()) })
		g.Declare(b.Context(), new(spec))
		groups = append(groups, g)
	}
	return groups
}
