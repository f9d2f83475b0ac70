package check_test

import (
	"bytes"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/checktest"
)

func TestParseHex(t *testing.T) {
	for text, want := range map[string]string{
		"0d0a":     "0d0a",
		"0D 0A":    "0d0a",
		" 00ff.. ": "00ff..",
		".f":       ".f",
		"":         "no bytes: want hexadecimal digits such as 0d0a",
		"0":        `"0": want two digits for each byte`,
		"00 f":     `"f": want two digits for each byte`,
		"0x":       `"0x" is not a byte: want two of 0-9, a-f and . for any`,
	} {
		h, err := check.ParseHex(text)
		got := h.String()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestAllSequencesOfAHexMustBeFound(t *testing.T) {
	h := parseHex(t, "61 6.").And(parseHex(t, ".9"))

	expect(t, "text", h.String(), "616.,.9")
	for data, want := range map[string]int{"ab9": 3, "9ab": 3, "-ao-y-ab9": 5, "ab": -1, "9a": -1, "ap9": -1, "": -1} {
		expect(t, "end in "+data, h.End([]byte(data)), want)
	}
}

// FuzzHex compares the search with [bytes.Index], and checks that a wildcard never makes the match end later.
func FuzzHex(f *testing.F) {
	f.Add("00ff", []byte("x\x00\xff"))
	f.Add("0.", []byte{1})
	f.Add(". .", []byte{})
	f.Fuzz(func(t *testing.T, text string, data []byte) {
		h, err := check.ParseHex(text)
		if err != nil {
			return
		}
		reparsed := checktest.Made(t, check.ParseHex, h.String())
		expect(t, "text after parsing it again", reparsed.String(), h.String())

		end := h.End(data)
		if literal, isLiteral := h.Bytes(); isLiteral {
			expect(t, "end of the match", end, endOf(data, literal))
		}
		if end < 0 {
			return
		}
		looser := checktest.Made(t, check.ParseHex, "."+h.String()[1:])
		if got := looser.End(data); got < 0 || got > end {
			t.Errorf("%q in %q ends at %d, want 0 to %d", looser, data, got, end)
		}
	})
}

// endOf returns the offset after the first occurrence of literal in data, or -1.
func endOf(data, literal []byte) int {
	start := bytes.Index(data, literal)
	if start < 0 {
		return -1
	}
	return start + len(literal)
}
