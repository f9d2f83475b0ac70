package terminal

import (
	"strings"
	"testing"
)

func TestOnlyTheFormatBeginsARowOrAColumn(t *testing.T) {
	var out strings.Builder

	Fprintf(&out, "%s%s\t%v\t%.1f\n", "  ", "a\tb\n", map[string]string{"rack": "c\nd\x1b"}, 1.25)

	if got, want := out.String(), "  a b\tmap[rack:c d.]\t1.2\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAWriterReplacesControlCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"a\tb\n":       "a\tb\n",
		"a\x1b[2J\r":   "a.[2J.",
		"a\x7f":        "a.",
		"é\u202e":      "é.",
		"half of \xc3": "half of \xc3",
	} {
		var out strings.Builder

		n, err := Writer{&out}.Write([]byte(text))

		if out.String() != want || n != len(text) {
			t.Errorf("%q: got %q, %d bytes and the error %v, want %q and %d", text, &out, n, err, want, len(text))
		}
	}
}
