//go:build !mutate

package reload

import (
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
	"luavs/engine/ha/simnet"
	"luavs/internal/testkit/etcdtest"
)

// A site is a number of directors with policies and saved state, in virtual time. Its policies have two functions that
// call the test: probe(server) returns what [site.respond] has set, and did(text) records an action.
type site struct {
	*testing.T
	lb []*director

	// A cluster uses etcd, and a pair uses network.
	etcd    *etcdtest.Memory
	network *simnet.Network

	// writeDelay is how much later than usual a director may make a write that is not urgent.
	writeDelay time.Duration

	// mu guards the fields below, and the recorded tables of the directors.
	mu        sync.Mutex
	responses []response
	probes    int
	actions   []string
}

// A response is the result of the probes that match a pattern for "DIRECTOR:SERVER".
type response struct{ pattern, result string }

// healthy is the result of a probe that passes. A digit passes too and advises a weight. Any other result is the cause
// of a failure.
const healthy = ""

// onSite starts directors with the same policy, and runs a test once all servers are in rotation.
func onSite(t *testing.T, directors int, policy string, test func(*site)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &site{T: t, etcd: etcdtest.NewMemory(), network: simnet.NewNetwork()}
		// The last probes of peers must time out before virtual time ends.
		defer time.Sleep(time.Minute)
		for range directors {
			d := s.addDirector()
			d.load(policy)
			d.start()
			defer d.stop()
		}
		s.expectTables(10*time.Second, allSix)
		s.forgetTables()
		test(s)
	})
}

// onPairAndCluster runs a test with two idle directors, once for each way to share.
func onPairAndCluster(t *testing.T, test func(*site)) {
	t.Run("pair", func(t *testing.T) { onSite(t, 2, idlePair, test) })
	t.Run("cluster", func(t *testing.T) { onSite(t, 2, idleWeb, test) })
}

func (s *site) loadEverywhere(policy string) {
	s.Helper()
	for _, d := range s.lb {
		d.load(policy)
	}
}

// respond sets the result of the probes that match a pattern, such as "0:[1-5]". It overrides earlier calls.
func (s *site) respond(pattern, result string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.responses = append(s.responses, response{pattern, result})
}

// resultOf counts a probe, and returns its result.
func (s *site) resultOf(probe string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.probes++
	for _, r := range slices.Backward(s.responses) {
		if matches, _ := filepath.Match(r.pattern, probe); matches {
			return r.result
		}
	}
	return healthy
}

func (s *site) probeCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.probes
}

// takeActions waits, and returns the actions since the last call. Each begins with its director, as in "0 ran".
func (s *site) takeActions(wait time.Duration) []string {
	time.Sleep(wait)
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.actions
	s.actions = nil
	return taken
}

// forgetTables begins the time that [site.expectOnlyTable] examines.
func (s *site) forgetTables() {
	for _, d := range s.lb {
		d.takeTables()
	}
}

// etcdClient connects to etcd as another program does.
func (s *site) etcdClient() cluster.Store {
	s.Helper()
	client, err := s.etcd.Dialer("other")(s.Context(), cluster.Connection{})
	must(s, err)
	return client
}

// writeToEtcd sets a key, or deletes it if the value is empty.
func (s *site) writeToEtcd(key, value string) {
	s.Helper()
	_, _, err := s.etcdClient().Write(s.Context(), []etcd.Write{{Key: key, Value: []byte(value)}})
	must(s, err)
}
