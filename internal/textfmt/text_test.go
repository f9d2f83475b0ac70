package textfmt_test

import (
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"luavs/internal/textfmt"
)

func TestOneLine(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"nothing", "", ""},
		{"only space", " \r\n\t\n", ""},
		{"one line", "disk full", "disk full"},
		{"the first line that says anything", "\n\n  disk full\r\nmore\n", "disk full"},
		{"tabs are space", "a\tb", "a b"},
		{"a terminal is not taken over", "\x1b[2Jhi\x07", ".[2Jhi."},
		{"no hidden direction", "a\u202eb", "a.b"},
		{"bytes that are no text", "a\xffb", "a\ufffdb"},
		{"long", strings.Repeat("x", 300), strings.Repeat("x", 197) + "..."},
		{"long, cut between runes", strings.Repeat("é", 150), strings.Repeat("é", 98) + "..."},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := textfmt.OneLine(tt.text); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func FuzzOneLine(f *testing.F) {
	f.Add("exit\x00\n")
	f.Add(strings.Repeat("\u00e9\xff", 150))
	f.Fuzz(func(t *testing.T, text string) {
		line := textfmt.OneLine(text)
		if len(line) > textfmt.MaxReason || !utf8.ValidString(line) || strings.ContainsAny(line, "\n\r\x1b") {
			t.Errorf("%q gives %q, want one short and printable line", text, line)
		}
	})
}

func TestShortDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0:                "0s",
		90 * time.Second: "1m30s",
		10 * time.Minute: "10m",
		90 * time.Minute: "1h30m",
		30 * time.Hour:   "30h",
		336 * time.Hour:  "14d",
	} {
		if got := textfmt.ShortDuration(d); got != want {
			t.Errorf("%v: got %q, want %q", d, got, want)
		}
	}
}

func TestShortenCutsBetweenRunes(t *testing.T) {
	for text, want := range map[string]string{
		"12345":                   "12345",
		"123456":                  "12...",
		"1é456":                   "1...",
		strings.Repeat("\x80", 6): "...",
	} {
		expect(t, strconv.Quote(text), textfmt.Shorten(text, 5), want)
	}
}

func TestPrintableJoinsLines(t *testing.T) {
	expect(t, "text", textfmt.Printable("a\nb\r", 10), "a b.")
}

func TestShellWord(t *testing.T) {
	for text, want := range map[string]string{
		"web-1:80": "web-1:80",
		"":         "''",
		"$HOME":    "'$HOME'",
		"it's":     `'it'\''s'`,
	} {
		expect(t, text, textfmt.ShellWord(text), want)
	}
}
