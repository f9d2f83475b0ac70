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

	"luavs/checks/secret"
)

// An Identity is the text by which a check is recognized after a reload: its kind and
// each setting that is not the default, in a fixed order. Two checks with the same
// identity are the same check. Package secret decides which settings can be read in it.
type Identity struct {
	strings.Builder

	// IsLabel makes the text one for people instead, with durations in their short form: 14d rather than 336h0m0s.
	// The identity itself is saved and compared between directors, so its form cannot change.
	IsLabel bool
}

// String returns the identity with marks in place of what may be secret.
func (id *Identity) String() string { return secret.Identity(id.Builder.String()) }

// Word adds a word of its own.
func (id *Identity) Word(text string) {
	if id.Len() > 0 {
		id.WriteByte(' ')
	}
	id.WriteString(quoted(text))
}

// Field adds name=value unless value is empty.
func (id *Identity) Field(name, value string) {
	if value != "" {
		fmt.Fprintf(id, " %s=%s", name, quoted(value))
	}
}

// Flag adds name if on.
func (id *Identity) Flag(name string, on bool) {
	if on {
		id.WriteString(" " + name)
	}
}

// Bytes adds data.
func (id *Identity) Bytes(name string, data []byte) {
	if len(data) > 64 {
		id.Digest(name, data)
		return
	}
	id.Field(name, string(data))
}

// Digest adds data that is long or secret.
func (id *Identity) Digest(name string, data []byte) {
	if len(data) > 0 {
		fmt.Fprintf(id, " %s=%s", name, secret.Digest(data))
	}
}

// Pattern adds a regular expression.
func (id *Identity) Pattern(name string, re *regexp.Regexp) {
	if re != nil {
		id.Field(name, re.String())
	}
}

// Number adds n unless it is the default.
func (id *Identity) Number(name string, n, usual int) {
	if n != usual {
		id.Field(name, strconv.Itoa(n))
	}
}

// Environment adds NAME=value items.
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
		text = ShortDuration(d)
	}
	if name == "" {
		id.Word(text)
		return
	}
	id.Field(name, text)
}

// quoted returns text, in quotes if its end or its characters would be ambiguous.
func quoted(text string) string {
	special := func(r rune) bool {
		return r == '"' || r == '=' || unicode.IsSpace(r) || !unicode.IsPrint(r) || r == utf8.RuneError
	}
	if text == "" || strings.ContainsFunc(text, special) {
		return strconv.Quote(text)
	}
	return text
}
