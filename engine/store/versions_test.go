package store

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A version is the last good source of a policy, on which the daemon falls back if the file has errors at its start.

// versionOf returns a version whose source is the name of its policy. The policy has read three files, of which one is
// binary, one empty and one missing.
func versionOf(policy string) Version {
	return Version{
		Text:  []byte(policy),
		Files: map[string][]byte{"lib/farm.lua": {0, 0xff}, "empty.txt": {}, "missing.txt": nil},
		Since: time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC),
	}
}

// keepVersions saves the versionOf each policy.
func (s *runningStore) keepVersions(policies ...string) {
	s.t.Helper()
	for _, policy := range policies {
		must(s.t, s.SaveVersion(policy, new(versionOf(policy))))
	}
}

// expectVersions checks that the store has found the versionOf each policy in its file, and no others.
func (s *runningStore) expectVersions(policies ...string) {
	s.t.Helper()
	want := map[string]Version{}
	for _, policy := range policies {
		want[policy] = versionOf(policy)
	}
	if diff := cmp.Diff(want, s.RecallVersions()); diff != "" {
		s.t.Errorf("versions (-want +got):\n%s", diff)
	}
}

func TestVersionsSurviveRestartsUntilTheyAreDeleted(t *testing.T) {
	s := open(t, t.TempDir())
	s.keepVersions("a.lua", "b.lua", "c.lua", "d.lua")
	must(t, s.SaveVersion("b.lua", nil))
	s = s.restart()
	s.expectVersions("a.lua", "c.lua", "d.lua")

	s.KeepOnly([]string{"a.lua", "d.lua"})

	// Each start writes a new file, so the second restart tests the file that the first has written.
	for range 2 {
		s = s.restart()
		s.expectVersions("a.lua", "d.lua")
		if got := s.RecallVersions(); got != nil {
			t.Errorf("a second call of RecallVersions returned %v, want nil", got)
		}
	}
}

// The file of release 0.1.0 has no bucket for versions.
func TestAStateFileOfTheFirstReleaseKeepsItsDataAndAcceptsVersions(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/v0.1")))
	s := open(t, dir)
	services := s.Recall()
	if len(services) == 0 {
		t.Fatal("got no services from the old file, want some")
	}

	s.keepVersions("a.lua")
	s = s.restart()

	if diff := cmp.Diff(services, s.Recall(), equalAddrs); diff != "" {
		t.Errorf("services (-before +after):\n%s", diff)
	}
	if names := s.Values("/etc/luavs/web.lua").Names(""); len(names) == 0 {
		t.Error("got no values, want those of the old file")
	}
	s.expectVersions("a.lua")
}

// A version is Lua code, so anybody who could write the state file could otherwise run code as the daemon's user.
func TestVersionsThatOthersCouldHaveWrittenAreDropped(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.keepVersions("a.lua")
	s.Save(vip(1), serviceOf("a.lua"))
	s.stop()
	must(t, os.Chmod(filepath.Join(dir, fileName), 0o622))

	s = open(t, dir)

	s.expectVersions()
	s.expectLogged("could be written by other users")
	s.expectServices(1)

	// The new file has safe permissions, and must not make the versions trusted again.
	s.restart().expectVersions()
}
