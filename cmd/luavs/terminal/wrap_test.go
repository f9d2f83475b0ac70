package terminal

import (
	"slices"
	"testing"
)

func TestWrap(t *testing.T) {
	const columns = 7
	for line, want := range map[string][]string{
		"one two":      {"one two"},
		"one four":     {"one", "  four"},
		" one two":     {" one", "   two"},
		"one two  six": {"one two", "  six"},
		"unbreakable":  {"unbreakable"},
	} {
		if got := Wrap(line, columns); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", line, got, want)
		}
	}
}

func TestWidth(t *testing.T) {
	for text, want := range map[string]int{"web": 3, "東京": 4, "Ａ": 2, "e\u0301": 1} {
		if got := Width(text); got != want {
			t.Errorf("%q: got %d columns, want %d", text, got, want)
		}
	}
}
