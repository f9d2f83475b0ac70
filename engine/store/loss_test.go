package store

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// usedDirectory returns a state directory with services 1 and 2, and with one record, one value and one version of a
// policy. An entry was also replaced and another deleted, which must not look like damage.
func usedDirectory(t *testing.T) string {
	dir := t.TempDir()
	s := open(t, dir)
	for i := range 3 {
		s.Save(vip(i), serviceOf("a.lua"))
	}
	s.sync()

	s.Save(vip(0), nil)
	s.Save(vip(1), serviceOf("b.lua"))
	s.Records("yield").Save("front", "maria")
	must(t, s.Values("a.lua").Set("n", []byte("12345"), noExpiry))
	must(t, s.SaveVersion("a.lua", &Version{Text: []byte("text")}))

	s = s.restart()
	s.stop()
	if got := s.Loss(); got != "" {
		t.Fatalf("without any damage: got the loss %q, want none", got)
	}
	return dir
}

// replaceText returns a function that replaces a string wherever it occurs in a file.
func replaceText(old, replacement string) func(path string) error {
	return func(path string) error {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(path, bytes.ReplaceAll(data, []byte(old), []byte(replacement)), 0o600)
	}
}

// A loss is saved state that the store could not read. An operator acknowledges it by deleting the file that lists it.
func TestALossIsReportedUntilItIsAcknowledged(t *testing.T) {
	const (
		keyFile       = "key"
		cannotDecrypt = `cannot decrypt the last good version of "a.lua"`
	)
	makeWritableForAll := func(path string) error { return os.Chmod(path, 0o666) }
	tests := []struct {
		name         string
		file         string
		damage       func(path string) error
		wantLoss     string
		wantServices int
	}{
		{"the file is truncated", fileName, truncateTo(8192), "forgot all drains", 0},
		{"the file is empty", fileName, truncateTo(0), "forgot all drains", 0},
		{"the file is deleted", fileName, os.Remove, "state.db is missing", 0},
		{"others can write the file", fileName, makeWritableForAll, "other users", 2},

		{"a bad service", fileName, replaceText(`"b.lua"`, `"b.lua?`), `added servers of "tcp 10.0.0.1:80"`, 1},
		{"a bad service key", fileName, replaceText("tcp 10.0.0.1", "t?p 10.0.0.1"), "t?p 10.0.0.1:80", 1},
		{"a bad value", fileName, replaceText(":12345", ":12?45"), `store value "n" of "a.lua"`, 2},
		{"a bad record", fileName, replaceText(`"maria"`, `?maria"`), `"yield" records`, 2},
		{"a bad version", fileName, replaceText(`sealed":`, `sealed"?`), `forgot the last good version of "a.lua"`, 2},
		{"a changed value that is still valid", fileName, replaceText(":12345", ":12945"), "checksum", 2},

		{"the key is deleted", keyFile, os.Remove, cannotDecrypt, 2},
		{"the key is truncated", keyFile, truncateTo(5), cannotDecrypt, 2},
		{"the key is replaced", keyFile, replaceWith(make([]byte, 32)), cannotDecrypt, 2},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := usedDirectory(t)
				must(t, tt.damage(filepath.Join(dir, tt.file)))

				s := open(t, dir)
				s.stop()

				loss := s.Loss()
				if !strings.Contains(loss, tt.wantLoss) {
					t.Fatalf("got the loss %q, want %q in it", loss, tt.wantLoss)
				}
				if got := s.NewLosses(); len(got) != 1 {
					t.Errorf("got the new losses %q, want one", got)
				}
				s.expectServices(tt.wantServices)
				expectLossUntilAcknowledged(t, dir, loss)
			})
		})
	}
}

// expectLossUntilAcknowledged checks that a restart still reports a loss, although not as new, and that it is gone for
// good once the command at the end of its message has been carried out.
func expectLossUntilAcknowledged(t *testing.T, dir, loss string) {
	t.Helper()
	s := open(t, dir)
	time.Sleep(time.Minute)
	if got := s.Loss(); got != loss {
		t.Errorf("after a restart: got the loss %q, want %q", got, loss)
	}
	if got := s.NewLosses(); len(got) > 0 {
		t.Errorf("after a restart: got the new losses %q, want none", got)
	}

	// The policy is loaded, which replaces a version that could not be decrypted.
	must(t, s.SaveVersion("a.lua", &Version{}))
	_, noticePath, _ := strings.Cut(loss, ": rm ")
	must(t, os.Remove(noticePath))
	time.Sleep(time.Minute)
	s.stop()

	if got := s.Loss(); got != "" {
		t.Errorf("after the acknowledgement: got the loss %q, want none", got)
	}
	if got := open(t, dir).Loss(); got != "" {
		t.Errorf("after the acknowledgement and a restart: got the loss %q, want none", got)
	}
}

// The saved versions of policies are encrypted with the file "key", which an operator may restore from a backup.
func TestStartsWithoutTheKeyDeleteNothing(t *testing.T) {
	dir := usedDirectory(t)
	original := readStateFile(t, dir)
	key := filepath.Join(dir, "key")
	backup := key + ".backup"

	must(t, os.Rename(key, backup))
	open(t, dir).stop()
	open(t, dir).stop()
	must(t, os.Rename(backup, key))

	version := open(t, dir).RecallVersions()["a.lua"]
	if got := string(version.Text); got != "text" {
		t.Errorf("with the key restored: got the version %q, want %q", got, "text")
	}

	copies, err := filepath.Glob(filepath.Join(dir, "*.old-key-*"))
	must(t, err)
	if len(copies) != 1 {
		t.Fatalf("got the copies %v of the state file, want one", copies)
	}
	copied, err := os.ReadFile(copies[0])
	must(t, err)
	if !bytes.Equal(copied, original) {
		t.Error("the copy differs from the original state file, want the same bytes")
	}
}
