package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns a text without its byte order mark. If that is the mark of UTF-16, the text becomes UTF-8. Other
// bytes stay, and so does raw.
func Decode(raw []byte) []byte {
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), raw) // Invalid UTF-16 becomes U+FFFD, not an error.
	return text
}

// Check returns an error for a decoded file that a reader of lines would misread without noticing.
func Check(text []byte) error {
	const ctrlZ = "\x1a"
	content := bytes.TrimSpace(text)
	switch {
	case bytes.ContainsRune(content, 0):
		return errors.New("it has NUL bytes, so it is not text, or is UTF-16 without a byte order mark: save it as UTF-8")
	case bytes.HasSuffix(content, []byte(ctrlZ)):
		return errors.New("it ends with Ctrl-Z, as files of DOS do: remove that character")
	case bytes.ContainsRune(content, '\r') && !bytes.ContainsRune(content, '\n'):
		return errors.New("its lines end with CR alone: save it with LF or CRLF")
	}
	return nil
}

// CheckUTF8 returns an error that names the first line of a text that is not UTF-8, or nil.
func CheckUTF8(text []byte) error {
	n := 0
	for line := range bytes.Lines(text) {
		n++
		if !utf8.Valid(line) {
			return fmt.Errorf("line %d is not UTF-8, but perhaps Latin-1 or Windows-1252: save the file as UTF-8", n)
		}
	}
	return nil
}
