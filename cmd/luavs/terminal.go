package main

import (
	"io"
	"reflect"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"luavs/checks"
)

// maxText bounds each text of the status that is printed, in bytes.
const maxText = 1000

// safe returns a text from a policy, a server or a list as one printable line.
func safe(text string) string { return checks.Printable(strings.TrimSpace(text), maxText) }

// makeSafe makes all texts in a value safe to print.
func makeSafe(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		if v.CanSet() {
			v.SetString(safe(v.String()))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			makeSafe(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			makeSafe(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			makeSafe(v.Field(i))
		}
	}
}

// A terminal passes text on without control characters, but for line ends and tabs: file names, source
// lines and errors could otherwise move the cursor and change what was printed before.
type terminal struct{ io.Writer }

func (t terminal) Write(text []byte) (int, error) {
	n := len(text)
	isOdd := func(b byte) bool { return b > '~' || b < ' ' && b != '\n' }
	if slices.ContainsFunc(text, isOdd) && utf8.Valid(text) { // otherwise a character may go on in the next call
		text = []byte(strings.Map(withoutControl, string(text)))
	}
	_, err := t.Writer.Write(text)
	return n, err
}

func withoutControl(r rune) rune {
	if r != '\n' && r != '\t' && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) {
		return '.'
	}
	return r
}
