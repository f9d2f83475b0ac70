package state

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func version(text string) Version {
	return Version{Text: []byte(text), Files: map[string][]byte{"lib/farm.lua": {0, 0xff}, "empty.txt": {},
		"missing.txt": nil}, Since: time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)}
}

// keepAll keeps versions, each named after its policy.
func (s *openStore) keepAll(policies ...string) {
	s.t.Helper()
	for _, policy := range policies {
		v := version(policy)
		if err := s.KeepVersion(policy, &v); err != nil {
			s.t.Fatal(err)
		}
	}
}

func TestVersionsSurviveARestart(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.keepAll("a.lua", "b.lua", "c.lua", "d.lua")
	if err := s.KeepVersion("b.lua", nil); err != nil {
		t.Fatal(err)
	}
	s.end()
	s = open(t, dir)
	s.KeepOnly([]string{"a.lua", "d.lua"})
	s.end()
	for range 2 { // the second reads the file that the first has rewritten
		s = open(t, dir)
		want := map[string]Version{"a.lua": version("a.lua"), "d.lua": version("d.lua")}
		if diff := cmp.Diff(want, s.RecallVersions()); diff != "" {
			t.Errorf("-want +got:\n%s", diff)
		}
		if again := s.RecallVersions(); again != nil {
			t.Errorf("recalled twice: %v", again)
		}
		s.end()
	}
}

// A state folder of 45d910f has no versions. It is taken over whole, and takes versions then.
func TestStateOf45d910fIsMigrated(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/v0.1")); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir)
	services := s.Recall()
	s.keepAll("a.lua")
	s.end()
	s = open(t, dir)
	if len(services) == 0 {
		t.Fatal("got no services from the old file, want some")
	}
	if diff := cmp.Diff(services, s.Recall(), equalAddrs); diff != "" {
		t.Errorf("services (-before +after):\n%s", diff)
	}
	if names := s.Values("/etc/luavs/web.lua").Names(""); len(names) == 0 {
		t.Error("the module store is empty")
	}
	if diff := cmp.Diff(map[string]Version{"a.lua": version("a.lua")}, s.RecallVersions()); diff != "" {
		t.Errorf("versions (-want +got):\n%s", diff)
	}
}

// Whoever could write the state file must not run code as the daemon's user.
func TestVersionsThatOthersCouldWriteAreIgnored(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.keepAll("a.lua")
	s.Keep(vip(1), kept("a.lua"))
	s.end()
	if err := os.Chmod(filepath.Join(dir, fileName), 0o622); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir)
	if got := s.RecallVersions(); len(got) > 0 || !strings.Contains(s.log.String(), "could be written by other users") {
		t.Errorf("got %d versions; logged %s", len(got), s.log)
	}
	if len(s.Recall()) != 1 {
		t.Error("the services are forgotten, too")
	}
	s.end()
	if got := open(t, dir).RecallVersions(); len(got) > 0 {
		t.Error("it is trusted at the next start")
	}
}
