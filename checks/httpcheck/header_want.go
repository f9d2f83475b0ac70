package httpcheck

import (
	"fmt"
	"net/http"
	"net/textproto"
	"regexp"
	"strings"

	"luavs/checks/check"
	"luavs/internal/textfmt"
)

// A HeaderWant is what a header of a response must be. With the name alone, the header must be present. Repeated
// headers count as one whose values are joined by ", " (RFC 9110, 5.3).
type HeaderWant struct {
	Name   string         // in any case
	Absent bool           // it must not be present
	Equal  string         // its value; empty for any
	Match  *regexp.Regexp // a pattern that its value must match; nil for any
}

// mismatch returns how the headers of a response differ from what is wanted, or an empty text if they do not.
func (w HeaderWant) mismatch(header http.Header) string {
	name := textproto.CanonicalMIMEHeaderKey(w.Name)
	values, isPresent := header[name]
	value := strings.Join(values, ", ")
	switch {
	case w.Absent && isPresent:
		return fmt.Sprintf("%s is present: %s", name, textfmt.Quote(value))
	case !w.Absent && !isPresent:
		return fmt.Sprintf("no %s", name)
	case w.Equal != "" && value != w.Equal:
		return fmt.Sprintf("%s is %s, want %s", name, textfmt.Quote(value), textfmt.Quote(w.Equal))
	case w.Match != nil && !w.Match.MatchString(value):
		return fmt.Sprintf("%s is %s, want a match of %s", name, textfmt.Quote(value), textfmt.Quote(w.Match.String()))
	}
	return ""
}

// mistake returns what is wrong with the setting itself.
func (w HeaderWant) mistake() error {
	return check.MistakeUnless(isToken(w.Name), "response_headers", "%q is not a header name", w.Name)
}

// String returns the text for an identity.
func (w HeaderWant) String() string {
	text := textproto.CanonicalMIMEHeaderKey(w.Name)
	if w.Absent {
		return "no " + text
	}
	if w.Equal != "" {
		text += " is " + w.Equal
	}
	if w.Match != nil {
		text += " matches " + w.Match.String()
	}
	return text
}
