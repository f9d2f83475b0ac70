package state

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/logtest"
	"luavs/ipvs"
)

// openStore is an open store with its log.
type openStore struct {
	*Store
	t     *testing.T
	log   *logtest.Text
	stop  context.CancelFunc
	ended sync.WaitGroup
}

// open opens the store in a directory, and runs it until the test ends or calls end.
func open(t *testing.T, dir string) *openStore {
	t.Helper()
	s := &openStore{t: t, log: &logtest.Text{}}
	store, err := Open(dir, slog.New(slog.NewTextHandler(io.MultiWriter(s.log, t.Output()), nil)))
	if err != nil {
		t.Fatal(err)
	}
	s.Store = store
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.ended.Go(func() {
		if err := store.Run(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("Run: got %v, want context.Canceled", err)
		}
	})
	t.Cleanup(s.end)
	return s
}

func (s *openStore) end() {
	s.stop()
	s.ended.Wait()
}

func (s *openStore) sync() {
	s.t.Helper()
	if err := s.Sync(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

func vip(n int) ipvs.ServiceKey {
	return ipvs.AddrKey(ipvs.TCP, netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(n >> 8), byte(n)}), 80))
}

// kept returns the saved state of a service, with a value in each field.
func kept(policy string) *engine.Kept {
	at := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	step := &engine.KeptStep{Since: at, Began: []netip.AddrPort{netip.MustParseAddrPort("192.168.0.1:80")}}
	return &engine.Kept{Policy: policy, Step: step, Servers: []engine.KeptServer{{
		Addr: netip.MustParseAddrPort("192.168.0.1:80"), State: engine.StateDown, Since: at, Reason: "connection refused",
		Failed: true, Serves: true, Weight: 7, Declared: 3,
		Flaps: 2, Held: time.Minute, HeldUntil: at.Add(time.Minute), RampSince: at.Add(time.Second),
		Checks: []engine.KeptCheck{{
			ID: "tcp", State: engine.StateDown, Streak: 1, Lean: 1 << 29, Advice: checks.Advice{Kind: checks.ScaleWeight, Value: 50},
			Reason: "connection refused", Cause: checks.Refused, Memory: "m", At: at,
		}},
		Combined: &engine.KeptCheck{State: engine.StateDown, Reason: "two of three"},
	}}}
}

func TestWhatIsKeptIsRecalled(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "is", "made")
	s := open(t, dir)
	if old := s.Recall(); old == nil || len(old) > 0 {
		t.Errorf("at first: got %v, want an empty map", old)
	}
	mark := ipvs.MarkKey(7, ipvs.INET6)
	s.Keep(vip(1), kept("a.lua"))
	s.Keep(vip(2), kept("a.lua"))
	s.sync()
	s.Keep(vip(1), kept("b.lua"))
	s.Keep(vip(2), nil)
	s.Keep(mark, kept("b.lua"))
	s.end() // writes the last changes

	want := map[ipvs.ServiceKey]*engine.Kept{vip(1): kept("b.lua"), mark: kept("b.lua")}
	for range 2 { // the second reads the file that the first has rewritten
		s = open(t, dir)
		if diff := cmp.Diff(want, s.Recall(), equalAddrs); diff != "" {
			t.Errorf("-want +got:\n%s", diff)
		}
		s.end()
	}
}

func TestOpenTwice(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	_, err := Open(dir, slog.New(slog.DiscardHandler))
	wantError(t, err, fmt.Sprintf("another luavs (pid %d) uses %s", os.Getpid(), dir))
	s.end()
	open(t, dir)
}

func TestALockFileThatIsALinkChangesNothing(t *testing.T) {
	dir := t.TempDir()
	other := filepath.Join(t.TempDir(), "other")
	succeed(t, os.WriteFile(other, []byte("text"), 0o600))
	succeed(t, os.Symlink(other, filepath.Join(dir, "lock")))
	_, err := Open(dir, slog.New(slog.DiscardHandler))
	wantError(t, err, "symbolic links")
	if text, err := os.ReadFile(other); string(text) != "text" {
		t.Errorf("the other file has %q, %v", text, err)
	}
}

func TestUnusableDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := Open(file, slog.New(slog.DiscardHandler))
	wantError(t, err, "not a directory")
	if _, err := Open("/proc/luavs", slog.New(slog.DiscardHandler)); err == nil {
		t.Error("/proc: got no error")
	}
	if err := withAdvice(os.ErrPermission); !strings.Contains(err.Error(), "--state none") {
		t.Errorf("got %v", err)
	}
}

func TestPermissions(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	open(t, dir)
	modes := map[string]os.FileMode{dir: 0o700, filepath.Join(dir, fileName): 0o600, filepath.Join(dir, "lock"): 0o600}
	for path, want := range modes {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: got %v, %v, want %v", path, info.Mode().Perm(), err, want)
		}
	}
}

func TestFailedWritesAreRetried(t *testing.T) {
	parent := t.TempDir()
	dir, away := filepath.Join(parent, "state"), filepath.Join(parent, "away")
	synctest.Test(t, func(t *testing.T) {
		s := open(t, dir)
		s.Keep(vip(1), kept("a.lua"))
		s.sync()
		if err := os.Rename(dir, away); err != nil {
			t.Fatal(err)
		}
		time.Sleep(minPause)
		s.Keep(vip(2), kept("a.lua"))
		if err := s.Sync(t.Context()); err == nil {
			t.Error("Sync without a directory: got no error")
		}
		if p := s.Problem(); !strings.Contains(p, "no such file") {
			t.Errorf("problem %q", p)
		}
		time.Sleep(10 * retryInterval)
		if n := strings.Count(s.log.String(), "level=ERROR"); n != 1 {
			t.Errorf("%d errors are logged, want one:\n%s", n, s.log)
		}
		if err := os.Rename(away, dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(retryInterval + minPause)
		if p := s.Problem(); p != "" || !strings.Contains(s.log.String(), "written again") {
			t.Errorf("problem %q:\n%s", p, s.log)
		}
		s.end()
	})
	if old := open(t, dir).Recall(); len(old) != 2 {
		t.Errorf("after a restart: got %v", old)
	}
}

// TestSyncDoesNotWait checks that Sync waits neither for the pause between writes, nor for a retry.
func TestSyncDoesNotWait(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, "state")
	synctest.Test(t, func(t *testing.T) {
		s := open(t, dir)
		began := time.Now()
		for n := range 3 {
			s.Keep(vip(n), kept("a.lua"))
			s.sync()
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("three writes take %v", took)
		}
		if err := os.Rename(dir, filepath.Join(parent, "away")); err != nil {
			t.Fatal(err)
		}
		for n := range 3 {
			s.Keep(vip(n), kept("b.lua"))
			if err := s.Sync(t.Context()); err == nil || !strings.Contains(err.Error(), "no such file") {
				t.Errorf("without a directory: got %v", err)
			}
		}
		if took := time.Since(began); took > 0 {
			t.Errorf("Sync waits %v for a retry", took)
		}
		s.end()
	})
}

// equalAddrs lets cmp compare addresses, whose fields are unexported.
var equalAddrs = cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })

// wantError checks that there is an error, and that it contains some text.
func wantError(t *testing.T, got error, want string) {
	t.Helper()
	if got == nil || !strings.Contains(got.Error(), want) {
		t.Errorf("got the error %v, want %q in it", got, want)
	}
}

func TestVolatile(t *testing.T) {
	s := Volatile()
	s.Keep(vip(1), kept("a.lua"))
	if s.Lasts() {
		t.Error("Lasts returned true, want false")
	}
	if got := s.Recall(); got != nil {
		t.Errorf("Recall returned %v, want nil", got)
	}
	if err := s.Sync(t.Context()); err != nil {
		t.Errorf("Sync returned %v, want nil", err)
	}
	if got := s.Problem(); got != "" {
		t.Errorf("got the problem %q, want none", got)
	}
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := s.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("Run: got %v", err)
	}
}

func TestSyncAfterTheEnd(t *testing.T) {
	s := open(t, t.TempDir())
	s.end()
	if err := s.Sync(t.Context()); !errors.Is(err, os.ErrClosed) {
		t.Errorf("got %v", err)
	}
}
