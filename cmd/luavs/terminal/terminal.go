// Package terminal makes text from policies, servers and lists safe to print, and fits it to the terminal.
package terminal

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"luavs/internal/textfmt"
)

// MaxLine limits the result of [Line], in bytes.
const MaxLine = 1000

// Line returns a text from a policy, a server or a list as one printable line.
func Line(text string) string { return textfmt.Printable(strings.TrimSpace(text), MaxLine) }

// A Writer passes text on without control characters, but for line ends and tabs: file names, source
// lines and errors could otherwise move the cursor and change what was printed before.
type Writer struct{ io.Writer }

func (t Writer) Write(text []byte) (int, error) {
	n := len(text)
	isOdd := func(b byte) bool {
		isPrintable := ' ' <= b && b <= '~'
		return !isPrintable && b != '\n'
	}
	if slices.ContainsFunc(text, isOdd) && utf8.Valid(text) { // otherwise a character may go on in the next call
		text = []byte(strings.Map(withoutControl, string(text)))
	}
	_, err := t.Writer.Write(text)
	return n, err
}

func withoutControl(r rune) rune {
	isControl := unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)
	if isControl && r != '\n' && r != '\t' {
		return '.'
	}
	return r
}

// Fprintf is [fmt.Fprintf] for arguments that come from policies, servers and lists. Each argument is printed on one
// line, without control characters and with at most [MaxLine] bytes, so only the format can begin a row or a column.
func Fprintf(w io.Writer, format string, args ...any) { fmt.Fprintf(w, format, fieldsOf(args)...) }

// Fprintln is [fmt.Fprintln] with the guarantee of [Fprintf].
func Fprintln(w io.Writer, args ...any) { fmt.Fprintln(w, fieldsOf(args)...) }

// A field is an argument that is made safe after it has been formatted, whatever its type.
type field struct{ value any }

func fieldsOf(args []any) []any {
	fields := make([]any, len(args))
	for i, arg := range args {
		fields[i] = field{arg}
	}
	return fields
}

// Format keeps spaces at the ends of the text, because they may be indentation.
func (f field) Format(out fmt.State, verb rune) {
	text := fmt.Sprintf(fmt.FormatString(out, verb), f.value)
	io.WriteString(out, textfmt.Printable(strings.Trim(text, "\r\n\t"), MaxLine))
}
