package store

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/engine/model"
	"luavs/ipvs"
)

func TestOpenCreatesAMissingDirectoryWithAnEmptyState(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "var", "luavs"))

	got := s.Recall()

	if got == nil || len(got) > 0 {
		t.Errorf("got %#v, want an empty map that is not nil", got)
	}
}

func TestTheLatestStateOfEachServiceSurvivesRestarts(t *testing.T) {
	replaced, deleted, added := vip(1), vip(2), ipvs.MarkKey(7, ipvs.INET6)
	s := open(t, t.TempDir())
	s.Save(replaced, serviceOf("a.lua"))
	s.Save(deleted, serviceOf("a.lua"))
	s.sync()

	// These changes are not synced, so the shutdown has to write them.
	s.Save(replaced, serviceOf("b.lua"))
	s.Save(deleted, nil)
	s.Save(added, serviceOf("b.lua"))

	// Each start writes a new file, so the second restart tests the file that the first has written.
	want := map[ipvs.ServiceKey]*model.SavedService{replaced: serviceOf("b.lua"), added: serviceOf("b.lua")}
	for range 2 {
		s = s.restart()
		if diff := cmp.Diff(want, s.Recall(), equalAddrs); diff != "" {
			t.Errorf("saved services (-want +got):\n%s", diff)
		}
	}
}

func TestOnlyOneStoreCanUseADirectoryAtATime(t *testing.T) {
	dir := t.TempDir()
	first := open(t, dir)

	_, err := Open(dir, discardLog)
	wantError(t, err, fmt.Sprintf("another luavs (pid %d) uses %s", os.Getpid(), dir))

	// The directory is free again once the first store has stopped.
	first.stop()
	open(t, dir)
}

// The store writes its process ID to the lock file, so following a link would let it overwrite any file.
func TestALockFileThatIsASymbolicLinkIsRefused(t *testing.T) {
	dir := t.TempDir()
	target := filepath.Join(t.TempDir(), "target")
	must(t, os.WriteFile(target, []byte("text"), 0o600))
	must(t, os.Symlink(target, filepath.Join(dir, "lock")))

	_, err := Open(dir, discardLog)

	wantError(t, err, "symbolic links")
	got, err := os.ReadFile(target)
	must(t, err)
	if string(got) != "text" {
		t.Errorf("the target of the link has %q, want it unchanged", got)
	}
}

func TestOpenFailsIfTheDirectoryIsAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(file, nil, 0o600))

	_, err := Open(file, discardLog)

	wantError(t, err, "not a directory")
}

func TestOpenFailsIfItCannotCreateTheDirectory(t *testing.T) {
	// Not even root can create a directory in /proc.
	_, err := Open("/proc/luavs", discardLog)

	if err == nil {
		t.Error("got no error, want one")
	}
}

func TestAPermissionErrorSaysHowToRunWithoutState(t *testing.T) {
	wantError(t, withAdvice(os.ErrPermission), "--state none")
}

func TestOnlyTheOwnerCanAccessTheState(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")

	open(t, dir)

	for name, want := range map[string]os.FileMode{".": 0o700, fileName: 0o600, "lock": 0o600} {
		info, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
		if got := info.Mode().Perm(); got != want {
			t.Errorf("%s: got the mode %v, want %v", name, got, want)
		}
	}
}

func TestAFailedWriteIsLoggedOnceAndRetried(t *testing.T) {
	parent := t.TempDir()
	dir, elsewhere := filepath.Join(parent, "state"), filepath.Join(parent, "elsewhere")
	synctest.Test(t, func(t *testing.T) {
		s := open(t, dir)
		s.Save(vip(1), serviceOf("a.lua"))
		s.sync()

		// Writes fail while the directory is missing.
		must(t, os.Rename(dir, elsewhere))
		time.Sleep(minPause)
		s.Save(vip(2), serviceOf("a.lua"))
		wantError(t, s.Sync(t.Context()), "no such file")
		if got := s.Problem(); !strings.Contains(got, "no such file") {
			t.Errorf("got the problem %q, want it to name the missing file", got)
		}
		time.Sleep(10 * retryInterval)
		s.expectLoggedOnce("level=ERROR")

		// The next retry succeeds, and nothing is lost.
		must(t, os.Rename(elsewhere, dir))
		time.Sleep(retryInterval + minPause)
		if got := s.Problem(); got != "" {
			t.Errorf("with the directory back: got the problem %q, want none", got)
		}
		s.expectLogged("written again")
		s.restart().expectServices(2)
	})
}

// In virtual time, only timers take any time, and the disk takes none.
func TestSyncWaitsNeitherForThePauseBetweenWritesNorForARetry(t *testing.T) {
	parent := t.TempDir()
	dir := filepath.Join(parent, "state")
	synctest.Test(t, func(t *testing.T) {
		s := open(t, dir)
		start := time.Now()

		for n := range 3 {
			s.Save(vip(n), serviceOf("a.lua"))
			s.sync()
		}
		if got := time.Since(start); got > 0 {
			t.Errorf("three successful calls took %v, want no time", got)
		}

		must(t, os.Rename(dir, filepath.Join(parent, "elsewhere")))
		for n := range 3 {
			s.Save(vip(n), serviceOf("b.lua"))
			wantError(t, s.Sync(t.Context()), "no such file")
		}
		if got := time.Since(start); got > 0 {
			t.Errorf("three failed calls took %v, want no time", got)
		}
	})
}

func TestAVolatileStoreSavesNothingAndHasNoProblem(t *testing.T) {
	s := Volatile()

	s.Save(vip(1), serviceOf("a.lua"))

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
}

func TestAVolatileStoreRunsUntilItIsCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	err := Volatile().Run(ctx)

	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}
