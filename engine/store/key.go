package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"luavs/internal/secret"
)

func (s *Store) keyPath() string { return filepath.Join(s.dir, "key") }

// loadEncryptionKey loads the key from the directory, or generates a new one, and passes it to package secret. The key
// encrypts saved policies, and hashes the secrets in the identities of health checks. If the key is lost, no saved
// policy can be read, and checks with secrets no longer match their saved results, so they start from the state of
// their server.
func (s *Store) loadEncryptionKey() error {
	path := s.keyPath()
	key := secret.NewKey()
	saved, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		s.isKeyUnsaved = true
	case err != nil:
		return err
	case len(saved) == len(key):
		copy(key[:], saved)
	default:
		// The file is kept because it may be repairable, for example if an editor has added a newline.
		if err := os.Rename(path, backupName(path, "damaged")); err != nil {
			return err
		}
		s.isKeyUnsaved = true
	}
	s.key = key[:]
	secret.Use(key)
	return nil
}

// saveEncryptionKey writes the key if it is new or missing. It must be called only after a state file was written, so
// that a key without a state file proves that the state file was lost.
func (s *Store) saveEncryptionKey() error {
	_, err := os.Lstat(s.keyPath())
	if !s.isKeyUnsaved && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := replaceFile(s.keyPath(), s.key); err != nil {
		return fmt.Errorf("state: write %s: %w", s.keyPath(), err)
	}
	s.isKeyUnsaved = false
	return nil
}
