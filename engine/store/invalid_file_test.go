package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// boltFileWith returns a function that creates a valid bbolt file with a single entry.
func boltFileWith(bucket, key, value string) func(path string) error {
	put := func(tx *bolt.Tx) error {
		b, err := tx.CreateBucket([]byte(bucket))
		if err != nil {
			return err
		}
		return b.Put([]byte(key), []byte(value))
	}
	return func(path string) error {
		db, err := bolt.Open(path, 0o600, nil)
		if err != nil {
			return err
		}
		err = db.Update(put)
		return errors.Join(err, db.Close())
	}
}

func TestAnInvalidStateFileIsSetAsideAndReplaced(t *testing.T) {
	tests := []struct {
		name       string
		create     func(path string) error
		wantReason string
	}{
		{"an empty file", replaceWith(nil), "damaged"},
		{"a text file", replaceWith(bytes.Repeat([]byte("text\n"), 10000)), "invalid database"},
		{"a directory", func(path string) error { return os.Mkdir(path, 0o700) }, "damaged"},
		{"a bbolt file of another program", boltFileWith("users", "root", "toor"), "has no format"},
		{"the format of a later version", boltFileWith(bucketMeta, formatKey, "luavs 99"), "luavs 99"},
		{"missing buckets", boltFileWith(bucketMeta, formatKey, fileFormat), "has no services"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, tt.create(filepath.Join(dir, fileName)))

			s := open(t, dir)

			if got := s.Recall(); got != nil {
				t.Errorf("got the saved services %v, want nil", got)
			}
			setAside := damagedFiles(t, dir)
			if len(setAside) != 1 {
				t.Fatalf("got the renamed files %v, want one", setAside)
			}
			s.expectLogged(setAside[0])
			s.expectLogged(tt.wantReason)

			// The new file works.
			s.Save(vip(1), serviceOf("a.lua"))
			s.restart().expectServices(1)
		})
	}
}
