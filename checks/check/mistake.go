package check

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// A Mistake says what is wrong with one setting of a check. [errors.Join] combines several.
type Mistake struct {
	// Field is the name of the setting in a policy.
	Field string

	// Value is the wrong value as a message shows it, or empty if it is not shown.
	Value string

	Err error
}

// Error returns a text such as "role: needs a user" or "count 0: want 1 to 100".
func (m *Mistake) Error() string {
	if m.Value == "" {
		return m.Field + ": " + m.Err.Error()
	}
	return m.Field + " " + m.Value + ": " + m.Err.Error()
}

// Unwrap returns the cause.
func (m *Mistake) Unwrap() error { return m.Err }

// Mistakef returns a [Mistake] in a field.
func Mistakef(field, format string, args ...any) error {
	return &Mistake{Field: field, Err: fmt.Errorf(format, args...)}
}

// MistakeUnless returns nil if ok, and otherwise a [Mistake] in a field.
func MistakeUnless(ok bool, field, format string, args ...any) error {
	if ok {
		return nil
	}
	return Mistakef(field, format, args...)
}

// BadValuef returns a [Mistake] that shows the value of its field, in quotes if that is a string.
func BadValuef(field string, value any, format string, args ...any) error {
	shown := fmt.Sprint(value)
	if reflect.ValueOf(value).Kind() == reflect.String {
		shown = strconv.Quote(shown)
	}
	return &Mistake{Field: field, Value: shown, Err: fmt.Errorf(format, args...)}
}

// BadValueUnless returns nil if ok, and otherwise the result of [BadValuef].
func BadValueUnless(ok bool, field string, value any, format string, args ...any) error {
	if ok {
		return nil
	}
	return BadValuef(field, value, format, args...)
}

// IsVisibleASCII reports whether text has visible ASCII characters only, so that it cannot end the line that it is
// written into.
func IsVisibleASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' })
}
