package dns

import (
	"errors"
	"strings"
	"testing"
)

func TestANameIsCutFromTheDataOfARecord(t *testing.T) {
	message := []byte("\x03org\x00\xc0\x05") // A name is followed by a pointer to itself.
	longest := strings.Repeat("a", maxLabelSize)
	tests := []struct{ name, data, want, wantRest string }{
		{"a dot in a label", "\x03a.b\x00rest", `a\.b.`, "rest"},
		{"the longest label", "\x3f" + longest + "\x00", longest + ".", ""},
		{"a pointer", "\x01a\xc0\x00rest", "a.org.", "rest"},
		{"a final pointer", "\xc0\x00", "org.", ""},
		{name: "an overlong label", data: "\x40" + longest + "a\x00"},
		{name: "half a label", data: "\x02a"},
		{name: "half a pointer", data: "\xc0"},
		{name: "a pointer beyond the end", data: "\xc0\xff"},
		{name: "a loop", data: "\xc0\x05"},
	}
	for _, tt := range tests {
		got, rest, err := cutName(message, []byte(tt.data))
		if got.String() != tt.want || string(rest) != tt.wantRest {
			t.Errorf("%s: got %q and %q, want %q and %q", tt.name, got, rest, tt.want, tt.wantRest)
		}
		if tt.want == "" && !errors.Is(err, errInvalidSOA) {
			t.Errorf("%s: got %v, want %v", tt.name, err, errInvalidSOA)
		}
	}
}
