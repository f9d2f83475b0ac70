package store

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// must ends the test if err is not nil.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantError checks that there is an error, and that its message contains some text.
func wantError(t *testing.T, got error, want string) {
	t.Helper()
	if got == nil || !strings.Contains(got.Error(), want) {
		t.Errorf("got the error %v, want %q in it", got, want)
	}
}

// discardLog is for tests that do not read the log.
var discardLog = slog.New(slog.DiscardHandler)

// noExpiry is the expiry time of a value that lasts for ever.
var noExpiry time.Time

// equalAddrs lets cmp compare addresses, whose fields are unexported.
var equalAddrs = cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })

// A runningStore is an open store whose Run method is writing its changes to disk.
type runningStore struct {
	*Store
	t   *testing.T
	log servertest.LogText

	cancel  context.CancelFunc
	running sync.WaitGroup
}

// open opens the store in a directory, and runs it until the test ends or calls stop.
func open(t *testing.T, dir string) *runningStore {
	t.Helper()
	s := &runningStore{t: t}
	output := io.MultiWriter(&s.log, t.Output())
	store, err := Open(dir, slog.New(slog.NewTextHandler(output, nil)))
	must(t, err)
	s.Store = store

	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.running.Go(func() {
		err := store.Run(ctx)
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Run: got %v, want context.Canceled", err)
		}
	})
	t.Cleanup(s.stop)
	return s
}

// stop shuts the store down cleanly, which writes its last changes and releases the directory.
func (s *runningStore) stop() {
	s.cancel()
	s.running.Wait()
}

// restart stops the store, and returns a new one for the same directory.
func (s *runningStore) restart() *runningStore {
	s.t.Helper()
	s.stop()
	return open(s.t, s.dir)
}

// sync writes all changes to disk, and ends the test if that fails.
func (s *runningStore) sync() {
	s.t.Helper()
	must(s.t, s.Sync(s.t.Context()))
}

// expectLogged checks that the store has logged some text.
func (s *runningStore) expectLogged(want string) {
	s.t.Helper()
	if got := s.log.String(); !strings.Contains(got, want) {
		s.t.Errorf("got the log:\n%s\nwant %q in it", got, want)
	}
}

// expectLoggedOnce checks that the store has logged some text exactly once.
func (s *runningStore) expectLoggedOnce(want string) {
	s.t.Helper()
	log := s.log.String()
	if got := strings.Count(log, want); got != 1 {
		s.t.Errorf("%q was logged %d times, want once:\n%s", want, got, log)
	}
}

// expectServices checks how many services the store found in its file. It uses up the only call of Recall.
func (s *runningStore) expectServices(want int) {
	s.t.Helper()
	if got := len(s.Recall()); got != want {
		s.t.Errorf("got %d saved services, want %d", got, want)
	}
}

// vip returns the key of a service by its number. Service 1 is tcp 10.0.0.1:80.
func vip(n int) ipvs.ServiceKey {
	ip := netip.AddrFrom4([4]byte{10, 0, byte(n >> 8), byte(n)})
	return ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(ip, 80))
}

// serviceOf returns the saved state of a service of a policy, with fields of many different types.
func serviceOf(policy string) *model.SavedService {
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	addr := netip.MustParseAddrPort("192.168.0.1:80")
	check := model.SavedCheck{
		ID:     "tcp",
		State:  model.StateDown,
		Streak: 1,
		Lean:   1 << 29,
		Advice: check.Advice{Kind: check.ScaleWeight, Value: 50},
		Reason: "connection refused",
		Cause:  check.Refused,
		Memory: "m",
		At:     at,
	}
	server := model.SavedServer{
		Addr:      addr,
		State:     model.StateDown,
		Since:     at,
		Reason:    "connection refused",
		Failed:    true,
		Serves:    true,
		Weight:    7,
		Declared:  3,
		Flaps:     2,
		Held:      time.Minute,
		HeldUntil: at.Add(time.Minute),
		RampSince: at.Add(time.Second),
		Checks:    []model.SavedCheck{check},
		Combined:  &model.SavedCheck{State: model.StateDown, Reason: "two of three"},
	}
	return &model.SavedService{
		Policy:   policy,
		Commands: &model.SavedOverrides{},
		Step:     &model.SavedStep{Since: at, Began: []netip.AddrPort{addr}},
		Servers:  []model.SavedServer{server},
	}
}

// readStateFile returns the bytes of the state file in a directory.
func readStateFile(t testing.TB, dir string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(dir, fileName))
	must(t, err)
	return data
}

// damagedFiles returns the state files that a store has set aside in a directory because they were damaged.
func damagedFiles(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, fileName+".damaged-*"))
	must(t, err)
	return names
}

// truncateTo returns a function that cuts a file off at a size.
func truncateTo(size int64) func(path string) error {
	return func(path string) error { return os.Truncate(path, size) }
}

// replaceWith returns a function that gives a file other contents, or creates it.
func replaceWith(data []byte) func(path string) error {
	return func(path string) error { return os.WriteFile(path, data, 0o600) }
}
