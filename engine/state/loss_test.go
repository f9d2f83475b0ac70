package state

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// usedDirectory returns a state directory with two services and one entry of each other kind.
func usedDirectory(t *testing.T) string {
	dir := t.TempDir()
	s := open(t, dir)
	for i := range 3 {
		s.Keep(vip(i), kept("a.lua"))
	}
	s.sync()
	s.Keep(vip(0), nil)
	s.Keep(vip(1), kept("b.lua"))
	s.Records("yield").Keep("front", "maria")
	succeed(t, s.Values("a.lua").Set("n", []byte("12345"), time.Time{}))
	succeed(t, s.KeepVersion("a.lua", &Version{Text: []byte("text")}))
	s.end()
	s = open(t, dir)
	s.end()
	if s.Loss() != "" {
		t.Fatalf("false alarm: %s", s.Loss())
	}
	return dir
}

func TestLossIsReportedUntilAcknowledged(t *testing.T) {
	truncate := func(size int64) func(string) error {
		return func(path string) error { return os.Truncate(path, size) }
	}
	replace := func(old, with string) func(string) error {
		return func(path string) error {
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			return os.WriteFile(path, bytes.ReplaceAll(text, []byte(old), []byte(with)), 0o600)
		}
	}
	const locked = `cannot decrypt the last good version of "a.lua"`
	for _, tt := range []struct {
		name, file string
		damage     func(path string) error
		want       string
		services   int
	}{
		{"truncated", fileName, truncate(8192), "forgot all drains", 0},
		{"emptied", fileName, truncate(0), "forgot all drains", 0},
		{"deleted", fileName, os.Remove, "state.db is missing", 0},
		{"service", fileName, replace(`"b.lua"`, `"b.lua?`), `added servers of "tcp 10.0.0.1:80"`, 1},
		{"service key", fileName, replace("tcp 10.0.0.1", "t?p 10.0.0.1"), "t?p 10.0.0.1:80", 1},
		{"value", fileName, replace(":12345", ":12?45"), `store value "n" of "a.lua"`, 2},
		{"record", fileName, replace(`"maria"`, `?maria"`), `"yield" records`, 2},
		{"version", fileName, replace(`"sealed":`, `"sealed"?`), `forgot the last good version of "a.lua"`, 2},
		{"still valid JSON", fileName, replace(":12345", ":12945"), "checksum", 2},
		{"writable", fileName, func(p string) error { return os.Chmod(p, 0o666) }, "other users", 2},
		{"key deleted", "key", os.Remove, locked, 2},
		{"key truncated", "key", truncate(5), locked, 2},
		{"key changed", "key", func(p string) error { return os.WriteFile(p, make([]byte, 32), 0o600) }, locked, 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := usedDirectory(t)
				succeed(t, tt.damage(filepath.Join(dir, tt.file)))
				s := open(t, dir)
				s.end()
				loss := s.Loss()
				if !strings.Contains(loss, tt.want) {
					t.Fatalf("got the loss %q, want %q in it", loss, tt.want)
				}
				if got := s.NewLosses(); len(got) != 1 {
					t.Fatalf("got the new losses %q, want one", got)
				}
				if got := len(s.Recall()); got != tt.services {
					t.Fatalf("got %d services, want %d", got, tt.services)
				}
				s = open(t, dir)
				time.Sleep(time.Minute)
				if s.Loss() != loss || len(s.NewLosses()) > 0 {
					t.Errorf("after a second restart: %q", s.Loss())
				}
				succeed(t, s.KeepVersion("a.lua", &Version{})) // the policy loads
				_, notice, _ := strings.Cut(loss, ": rm ")
				succeed(t, os.Remove(notice))
				time.Sleep(time.Minute)
				s.end()
				if got := s.Loss() + open(t, dir).Loss(); got != "" {
					t.Errorf("after the acknowledgement: %q", got)
				}
			})
		})
	}
}

func TestMissingKeyDeletesNothing(t *testing.T) {
	dir := usedDirectory(t)
	key, before := filepath.Join(dir, "key"), stateFile(t, dir)
	succeed(t, os.Rename(key, key+".backup"))
	open(t, dir).end()
	open(t, dir).end()
	succeed(t, os.Rename(key+".backup", key))
	if got := open(t, dir).RecallVersions()["a.lua"]; string(got.Text) != "text" {
		t.Errorf("with the key restored, the version is %q", got.Text)
	}
	copies, _ := filepath.Glob(filepath.Join(dir, "*.old-key-*"))
	if len(copies) != 1 {
		t.Fatalf("copies of the state file: %v", copies)
	}
	if text, _ := os.ReadFile(copies[0]); !bytes.Equal(text, before) {
		t.Error("the copy differs from the old file")
	}
}
