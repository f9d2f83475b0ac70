package secret

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"sync/atomic"
)

// A Key makes the marks of one installation.
type Key [32]byte

// NewKey returns a random key.
func NewKey() (k Key) {
	rand.Read(k[:]) // never fails
	return k
}

// current is the key of the process.
var current atomic.Pointer[Key]

func init() { Use(NewKey()) }

// Use sets the key of the process, which is random otherwise. Call it before policies are loaded:
// checks are recognized by their marks.
func Use(k Key) { current.Store(&k) }

// A mark is a prefix and so many bytes in hexadecimal.
const markPrefix, markSize = "hidden:", 6

func isMark(text string) bool { return isHex(text, markPrefix, 2*markSize) }

// isDigest reports whether a text is what stood in place of a mark in 45d910f.
func isDigest(text string) bool { return isHex(text, "sha256:", 2*digestSize) }

// isHex reports whether a text is a prefix and so many hexadecimal digits.
func isHex(text, prefix string, digits int) bool {
	rest, ok := strings.CutPrefix(text, prefix)
	return ok && len(rest) == digits && strings.Trim(rest, "0123456789abcdef") == ""
}

// digestSize is how many bytes of a SHA-256 digest stand in an identity.
const digestSize = 12

// Digest returns what stands in an identity for data that is long or secret, until [Identity] makes
// a mark of it.
func Digest(data []byte) string { return fmt.Sprintf("sha256:%.*x", digestSize, sha256.Sum256(data)) }

// Mark returns the mark for a text, or for its [Digest]. That of a mark is the mark itself.
func Mark(text string) string {
	if isMark(text) {
		return text
	}
	if !isDigest(text) {
		text = Digest([]byte(text))
	}
	digest, _ := hex.DecodeString(strings.TrimPrefix(text, "sha256:"))
	mac := hmac.New(sha256.New, current.Load()[:])
	mac.Write(digest)
	return fmt.Sprintf("%s%.*x", markPrefix, markSize, mac.Sum(nil))
}

// WithoutMarks returns an identity without the digits of its marks, which differ between installations.
func WithoutMarks(identity string) string {
	const size = len(markPrefix) + 2*markSize
	at := strings.Index(identity, markPrefix)
	if at < 0 {
		return identity
	}
	return identity[:at] + WithoutMarks(identity[min(at+size, len(identity)):])
}
