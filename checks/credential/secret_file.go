package credential

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"unicode"

	"luavs/checks/check"
	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
)

// maxSecret limits the file of a password or token, in bytes.
const maxSecret = 64 << 10

// A Reader reads a file of at most limit bytes.
type Reader interface {
	Read(limit int) (string, error)
}

// A SecretFile holds a password or a token on one line. The zero SecretFile is no file.
type SecretFile struct {
	Field    string // that names the file in a policy
	Path     string
	Reader   Reader // enforces the permissions of a policy; nil reads Path directly
	Token    bool   // spaces around the secret are no part of it
	Optional bool   // a missing file holds an empty secret
}

// IsSet reports whether there is a file.
func (f SecretFile) IsSet() bool { return f.Path != "" }

// Or returns the secret that the file holds now, or inline if there is no file. Errors have the cause
// [check.Local], because they say nothing about a server.
func (f SecretFile) Or(inline string) (string, error) {
	if !f.IsSet() {
		return inline, nil
	}
	secret, err := f.secret()
	if err != nil {
		return "", check.Faultf(check.Local, "%s: %v", f.Field, err)
	}
	return secret, nil
}

// Mistake returns a [check.Mistake] unless the file holds a valid secret now.
func (f SecretFile) Mistake() error {
	_, err := f.secret()
	return check.MistakeUnless(err == nil, f.Field, "%w", err)
}

func (f SecretFile) secret() (string, error) {
	text, err := f.read()
	if f.Optional && errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	decoded := textfile.Decode([]byte(text))
	if err := textfile.Check(decoded); err != nil {
		return "", fmt.Errorf("%s: %w", f.Path, err)
	}
	kind, secret := "password", strings.TrimRight(string(decoded), "\r\n")
	if f.Token {
		kind, secret = "token", strings.TrimSpace(secret)
	}
	if secret == "" || strings.ContainsFunc(secret, isControl) {
		return "", fmt.Errorf("%s must contain a %s on one line", f.Path, kind)
	}
	return secret, nil
}

func (f SecretFile) read() (string, error) {
	if f.Reader != nil {
		return f.Reader.Read(maxSecret)
	}
	data, err := regularfile.Read(f.Path, maxSecret)
	return string(data), err
}

func isControl(r rune) bool { return r != '\t' && unicode.IsControl(r) }
