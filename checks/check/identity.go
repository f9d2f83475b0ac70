package check

import (
	"fmt"
	"maps"
	"net/textproto"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"luavs/internal/secret"
	"luavs/internal/textfmt"
)

// maxLiteralBytes is the length of the longest data that an identity contains instead of its digest.
const maxLiteralBytes = 64

// An Identity is the text by which a check is recognized after a reload: its kind and each setting that is not the
// default, in a fixed order. Two checks with the same identity are the same check. Package secret decides which
// settings can be read in it.
type Identity struct {
	strings.Builder

	// IsLabel makes the text one for people instead, with durations in their short form: 14d rather than 336h0m0s. The
	// identity itself is saved and compared between directors, so its form cannot change.
	IsLabel bool
}

// String returns the identity, with every value redacted that may be secret.
func (id *Identity) String() string { return secret.Identity(id.Builder.String()) }

// Word adds a value without a name, such as the kind of the check.
func (id *Identity) Word(text string) {
	if id.Len() > 0 {
		id.WriteByte(' ')
	}
	id.WriteString(quoteIfAmbiguous(text))
}

// Field adds name=value unless value is empty.
func (id *Identity) Field(name, value string) {
	if value != "" {
		fmt.Fprintf(id, " %s=%s", name, quoteIfAmbiguous(value))
	}
}

// Flag adds name if on.
func (id *Identity) Flag(name string, on bool) {
	if on {
		id.WriteString(" " + name)
	}
}

// Bytes adds name=data, or a digest if data is long.
func (id *Identity) Bytes(name string, data []byte) {
	if len(data) > maxLiteralBytes {
		id.Digest(name, data)
		return
	}
	id.Field(name, string(data))
}

// Digest adds a digest of data that is long or secret, unless it is empty.
func (id *Identity) Digest(name string, data []byte) {
	if len(data) > 0 {
		fmt.Fprintf(id, " %s=%s", name, secret.Digest(data))
	}
}

// Pattern adds a regular expression.
func (id *Identity) Pattern(name string, pattern *regexp.Regexp) {
	if pattern != nil {
		id.Field(name, pattern.String())
	}
}

// Number adds n unless it is the default.
func (id *Identity) Number(name string, n, defaultValue int) {
	if n != defaultValue {
		id.Field(name, strconv.Itoa(n))
	}
}

// Environment adds the name and a digest of each NAME=value item.
func (id *Identity) Environment(items []string) {
	for _, item := range items {
		name, _, _ := strings.Cut(item, "=")
		id.Digest("env="+name, []byte(item))
	}
}

// Headers adds HTTP headers, sorted by name.
func (id *Identity) Headers(header map[string][]string) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		canonical := textproto.CanonicalMIMEHeaderKey(name)
		for _, value := range header[name] {
			switch canonical {
			case "Authorization", "Proxy-Authorization", "Cookie":
				id.Digest("header="+canonical, []byte(canonical+": "+value))
			default:
				id.Field("header", canonical+": "+value)
			}
		}
	}
}

// Duration adds a time unless it is zero. Without a name, the time is a word of its own.
func (id *Identity) Duration(name string, d time.Duration) {
	if d == 0 {
		return
	}
	text := d.String()
	if id.IsLabel {
		text = textfmt.ShortDuration(d)
	}
	if name == "" {
		id.Word(text)
		return
	}
	id.Field(name, text)
}

// quoteIfAmbiguous quotes text if it could otherwise be mistaken for no item of an identity, or for several.
func quoteIfAmbiguous(text string) string {
	if text == "" || strings.ContainsFunc(text, needsQuotes) {
		return strconv.Quote(text)
	}
	return text
}

func needsQuotes(r rune) bool {
	isDelimiter := r == '"' || r == '=' || unicode.IsSpace(r)
	isUnreadable := !unicode.IsPrint(r) || r == utf8.RuneError
	return isDelimiter || isUnreadable
}
