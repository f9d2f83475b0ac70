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
