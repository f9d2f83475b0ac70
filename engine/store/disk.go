package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// replaceFile atomically writes a file that only this user can read, and that survives a power failure.
func replaceFile(path string, text []byte) error {
	temporary := path + ".new"
	// WriteFile keeps the permissions of an existing file, so a leftover one is removed for mode 0600 to apply.
	if err := removeIfPresent(temporary); err != nil {
		return err
	}
	if err := os.WriteFile(temporary, text, 0o600); err != nil {
		return err
	}
	if err := syncPath(temporary); err != nil {
		return err
	}
	return renameDurably(temporary, path)
}

func removeIfPresent(path string) error {
	err := os.Remove(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// renameDurably renames a file and syncs its directory, so that the new name survives a power failure.
func renameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return syncPath(filepath.Dir(to))
}

// syncPath flushes a file or a directory to the disk.
func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
