package textfmt

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// MaxReason is the greatest length of a reason in bytes: it fits a log line and a column of a table.
const MaxReason = 200

// MaxExcerpt is how many bytes of a response or a setting a reason repeats.
const MaxExcerpt = 60

// OneLine returns the first line of text that is not empty, printable and no longer than a reason may be. Texts of
// servers and programs could otherwise control a terminal or forge log lines.
func OneLine(text string) string {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	text, _, _ = strings.Cut(text, "\n")
	return Printable(strings.TrimSpace(text), MaxReason)
}

// Printable returns text on one line, with a space for each line end, a dot for other characters that cannot be
// printed, and at most limit bytes.
func Printable(text string, limit int) string {
	text = strings.Map(printable, Shorten(text, limit))
	// The text may have grown, because each invalid byte has become a rune of three bytes.
	return Shorten(text, limit)
}

var plainShellWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellWord returns text as one word of a printed command, quoted if necessary, so that pasting it runs nothing else.
func ShellWord(text string) string {
	if plainShellWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// printable replaces characters that do not take exactly one place on a line.
func printable(r rune) rune {
	switch {
	case r == '\t' || r == '\n':
		return ' '
	case !unicode.IsPrint(r):
		return '.'
	}
	return r
}

// Shorten cuts text to limit bytes, of which the last are dots if anything is missing.
func Shorten(text string, limit int) string {
	const dots = "..."
	if len(text) <= limit {
		return text
	}
	return Cut(text, limit-len(dots)) + dots
}

// Cut returns at most the first limit bytes of text. It never splits a character.
func Cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:limit]
}

// Quote returns text in quotes, shortened for a reason.
func Quote(text string) string {
	return strconv.Quote(Shorten(text, MaxExcerpt))
}

// ShortDuration returns a duration without units that are zero at its end, such as 14d, 36h or 1h30m.
func ShortDuration(d time.Duration) string {
	const day = 24 * time.Hour
	text := d.String()
	switch {
	case d == 0 || d%time.Minute != 0:
		return text
	case d%day == 0:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return strings.TrimSuffix(text, "0m0s")
	}
	return strings.TrimSuffix(text, "0s")
}
