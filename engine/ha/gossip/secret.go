package gossip

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"luavs/internal/files/regularfile"
)

// The size of a secret, in bytes.
const (
	minSecret = 32
	maxSecret = 64 << 10
)

// A Key encrypts and authenticates all traffic, with AES-256-GCM.
type Key [sha256.Size]byte

// ReadKey derives the key from the secret in a file. White space does not count, so the secret survives an editor.
func ReadKey(path string) (Key, error) {
	text, err := regularfile.Read(path, maxSecret)
	if err != nil {
		return Key{}, err
	}
	secret := bytes.Join(bytes.Fields(text), nil)
	if len(secret) < minSecret {
		return Key{}, fmt.Errorf("%s has fewer than %d bytes; create it with: openssl rand -hex 32", path, minSecret)
	}
	return sha256.Sum256(append([]byte("luavs peers "), secret...)), nil
}
