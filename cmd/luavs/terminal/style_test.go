package terminal

import (
	"strings"
	"testing"
)

func TestOnlyTheStylesOfSpansReachTheTerminal(t *testing.T) {
	for withStyles, want := range map[bool]string{true: "\x1b[1;31mweb.[2J 1\x1b[m  up\n", false: "web.[2J 1  up\n"} {
		var out strings.Builder

		PrintSpans(Writer{&out}, withStyles, Red.Of("web\x1b[2J\n1  "), Plain.Of("up "), Green.Of("  "))

		if out.String() != want {
			t.Errorf("got %q, want %q", &out, want)
		}
	}
}

func TestColoursCanBeDeclined(t *testing.T) {
	for _, c := range []struct {
		noColor, term string
		want          bool
	}{{"", "xterm", true}, {"1", "xterm", false}, {"", "dumb", false}} {
		t.Setenv("NO_COLOR", c.noColor)
		t.Setenv("TERM", c.term)
		if wantsColours() != c.want {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
