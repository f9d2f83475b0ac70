package state

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// damagedFiles returns the damaged state files that were renamed.
func damagedFiles(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, fileName+".damaged-*"))
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestInvalidFiles(t *testing.T) {
	bucket := func(name, key, value string) func(*bolt.Tx) error {
		return func(tx *bolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte(name))
			if err != nil {
				return err
			}
			return b.Put([]byte(key), []byte(value))
		}
	}
	for _, tt := range []struct {
		name string
		make func(path string) error
		why  string
	}{
		{"an empty file", func(p string) error { return os.WriteFile(p, nil, 0o600) }, "damaged"},
		{"a text", func(p string) error { return os.WriteFile(p, []byte(strings.Repeat("text\n", 10000)), 0o600) }, "invalid database"},
		{"a directory", func(p string) error { return os.Mkdir(p, 0o700) }, "damaged"},
		{"a bbolt file of another program", edit(bucket("users", "root", "toor")), "has no format"},
		{"the format of a later version", edit(bucket(bucketMeta, "format", "luavs 99")), "luavs 99"},
		{"missing buckets", edit(bucket(bucketMeta, formatKey, fileFormat)), "has no services"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := tt.make(filepath.Join(dir, fileName)); err != nil {
				t.Fatal(err)
			}
			s := open(t, dir)
			if old := s.Recall(); old != nil {
				t.Errorf("recalls %v, want nil", old)
			}
			names := damagedFiles(t, dir)
			if len(names) != 1 {
				t.Fatalf("got the renamed files %v, want one", names)
			}
			for _, want := range []string{names[0], tt.why} {
				if !strings.Contains(s.log.String(), want) {
					t.Errorf("got the log:\n%s\nwant %q in it", s.log, want)
				}
			}
			s.Keep(vip(1), kept("a.lua"))
			s.end()
			if old := open(t, dir).Recall(); len(old) != 1 {
				t.Errorf("after a restart: got %v", old)
			}
		})
	}
}

// edit returns a function that creates a bbolt file.
func edit(steps ...func(*bolt.Tx) error) func(path string) error {
	return func(path string) error {
		db, err := bolt.Open(path, 0o600, nil)
		if err != nil {
			return err
		}
		for _, step := range steps {
			err = errors.Join(err, db.Update(step))
		}
		return errors.Join(err, db.Close())
	}
}
