package terminal

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"luavs/internal/textfmt"
)

// A Style is the parameters of an SGR sequence. The colours are the terminal's own, so they suit a light background and a
// dark one. They may only repeat what the words say.
type Style string

// The styles.
const (
	Plain  Style = ""
	Bold   Style = "1"
	Faint  Style = "2"
	Red    Style = "1;31"
	Yellow Style = "1;33"
	Green  Style = "32"
	Cyan   Style = "36"
)

// A Span is a part of a line in one style.
type Span struct {
	Style Style
	Text  string
}

// Of returns a text in the style.
func (s Style) Of(text string) Span { return Span{s, text} }

// HasColours reports whether standard output is a terminal whose user has not declined colours.
func HasColours() bool { return term.IsTerminal(int(os.Stdout.Fd())) && wantsColours() }

func wantsColours() bool { return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" }

// Unfiltered returns what a [Writer] writes to. It returns any other writer as it is.
func Unfiltered(w io.Writer) io.Writer {
	if filter, ok := w.(Writer); ok {
		return filter.Writer
	}
	return w
}

// PrintSpans prints one line, without the spaces at its end. The styles pass a [Writer], but the texts lose their control
// characters, so only LuaVS can choose a colour.
func PrintSpans(w io.Writer, withStyles bool, spans ...Span) {
	const usualLength = 128
	line := make([]byte, 0, usualLength)
	spaces := 0 // They are written only if more text follows.
	for _, s := range spans {
		padded := textfmt.Printable(s.Text, MaxLine)
		text := strings.TrimRight(padded, " ")
		if text != "" {
			line = append(line, strings.Repeat(" ", spaces)...)
			line = appendText(line, text, s.Style, withStyles)
			spaces = 0
		}
		spaces += len(padded) - len(text)
	}
	Unfiltered(w).Write(append(line, '\n'))
}

func appendText(line []byte, text string, style Style, withStyles bool) []byte {
	if !withStyles || style == Plain {
		return append(line, text...)
	}
	return append(line, "\x1b["+string(style)+"m"+text+"\x1b[m"...)
}
