package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/simnet"
	"luavs/engine/model/history"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
)

const lease = 5 * time.Second

// savedState is a saver in memory.
type savedState struct{ texts sync.Map }

func (s *savedState) Save(key string, value any) {
	if value == nil {
		s.texts.Delete(key)
		return
	}
	text, _ := json.Marshal(value)
	s.texts.Store(key, text)
}

func (s *savedState) Recall() map[string][]byte {
	all := map[string][]byte{}
	for key, text := range s.texts.Range {
		all[key.(string)] = text.([]byte)
	}
	return all
}

func (s *savedState) UnmarshalJSON(text []byte) error {
	var values map[string]json.RawMessage
	err := json.Unmarshal(text, &values)
	for key, value := range values {
		s.Save(key, value)
	}
	return err
}

// A testCluster runs the directors lb1, lb2 and so on in virtual time, with a simulated etcd or network.
type testCluster struct {
	*testing.T
	spec    cluster.Spec
	etcd    *etcdtest.Memory
	network *simnet.Network

	// saved has the state of each director, which outlasts a restart.
	saved map[netip.Addr]*savedState

	// adjust may change the options of each director that starts.
	adjust func(*cluster.Options)
}

// withEtcd plays a scenario in which the directors share through etcd.
func withEtcd(t *testing.T, scenario func(*testCluster)) {
	synctest.Test(t, func(t *testing.T) {
		// After the directors have stopped, the last probes of peers have to time out.
		t.Cleanup(func() { time.Sleep(time.Minute) })
		scenario(&testCluster{
			T:       t,
			spec:    cluster.Spec{Connection: cluster.Connection{Lease: lease}, Observers: 2, DownIf: 2},
			etcd:    etcdtest.NewMemory(),
			network: simnet.NewNetwork(),
			saved:   map[netip.Addr]*savedState{},
			adjust:  func(*cluster.Options) {},
		})
	})
}

// withPeers plays a scenario in which lb1 and lb2 are peers.
func withPeers(t *testing.T, scenario func(*testCluster)) {
	withEtcd(t, func(c *testCluster) {
		c.usePeers()
		scenario(c)
	})
}

// withEither plays a scenario once with etcd, and once with peers.
func withEither(t *testing.T, scenario func(*testCluster)) {
	t.Run("etcd", func(t *testing.T) { withEtcd(t, scenario) })
	t.Run("peers", func(t *testing.T) { withPeers(t, scenario) })
}

func (c *testCluster) usePeers() {
	c.spec.Peers = []netip.AddrPort{
		netip.AddrPortFrom(addrOf(1), cluster.DefaultPeerPort),
		netip.AddrPortFrom(addrOf(2), cluster.DefaultPeerPort),
	}
	c.spec.SecretFile = filepath.Join(c.TempDir(), "secret")
	c.writeSecret("x")
}

func (c *testCluster) writeSecret(letter string) {
	checktest.Write(c.T, c.spec.SecretFile, []byte(strings.Repeat(letter, 32)))
}

func addrOf(number int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(number + 1)}) }

// A director is a running group.
type director struct {
	*cluster.Group
	addr netip.Addr
	log  servertest.LogText
	stop func()
}

// start runs a director until it is stopped or the test ends. It returns as soon as Declare does.
func (c *testCluster) start(number int) *director {
	d := &director{addr: addrOf(number)}
	if c.saved[d.addr] == nil {
		c.saved[d.addr] = &savedState{}
	}
	name := fmt.Sprint("lb", number)
	options := cluster.Options{
		Name:    name,
		Log:     slog.New(slog.NewTextHandler(&d.log, nil)),
		History: &history.Log{},
		Saver:   c.saved[d.addr],
		Dial:    c.etcd.Dialer(name),
		Host:    c.network.Host(d.addr),
	}
	c.adjust(&options)
	d.Group = cluster.New(options)

	ctx, cancel := context.WithCancel(c.Context())
	var running sync.WaitGroup
	running.Go(func() { d.Run(ctx) })
	d.stop = func() {
		cancel()
		running.Wait()
	}
	c.Cleanup(d.stop)
	d.Declare(ctx, new(c.spec))
	return d
}

// join is like start, but also lets the directors get to know each other.
func (c *testCluster) join(number int) *director {
	defer propagate()
	return c.start(number)
}

func (c *testCluster) joinTwo() (lb1, lb2 *director) { return c.join(1), c.join(2) }

// propagate gives a change the time to reach all connected directors.
func propagate() { time.Sleep(time.Second) }

// cut disconnects a director, and reconnect undoes that. Both return when all directors have noticed.
func (c *testCluster) cut(d *director)       { c.setCut(d, true) }
func (c *testCluster) reconnect(d *director) { c.setCut(d, false) }

func (c *testCluster) setCut(d *director, isCut bool) {
	c.etcd.Cut(d.Name, isCut)
	c.network.Cut(d.addr, isCut)
	time.Sleep(3 * lease)
}

// expect compares two values as they are printed, so that a list can be written as "[a b]".
func (c *testCluster) expect(what string, got, want any) {
	c.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func (c *testCluster) expectAtMost(what string, got, limit int) {
	c.Helper()
	if got > limit {
		c.Errorf("%s: got %d, want at most %d", what, got, limit)
	}
}

func (c *testCluster) expectLogged(d *director, text string, times int) {
	c.Helper()
	if got := strings.Count(d.log.String(), text); got != times {
		c.Errorf("%s has logged %q %d times, want %d:\n%s", d.Name, text, got, times, d.log.String())
	}
}

// expectProblems expects one problem for each text, which it must contain.
func (c *testCluster) expectProblems(d *director, texts ...string) {
	c.Helper()
	if got := d.Status().Problems; !slices.EqualFunc(got, texts, strings.Contains) {
		c.Errorf("%s has the problems %q, want %q", d.Name, got, texts)
	}
}

func (d *director) peerState() cluster.PeerState { return d.Status().Peers[0].State }

func keyOf(n int) cluster.Key { return cluster.Key{Topic: "web", Name: strconv.Itoa(n)} }

func put(r *cluster.Records, n int, value string) { r.Put(keyOf(n), []byte(value), 0) }

func valueOf(r *cluster.Records, n int) string {
	record, _ := r.Get(keyOf(n))
	return string(record.Value)
}

func has(r *cluster.Records, n int) bool { return valueOf(r, n) != "" }
