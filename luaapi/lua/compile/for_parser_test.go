package compile

import (
	"io"
	"testing"
)

func TestALineCommentMayBeginLikeALongOne(t *testing.T) {
	for src, want := range map[string]string{
		"--[=":                     "-- =",
		"--[== note ==]\nx = 1":    "-- == note ==]\nx = 1",
		"--[=[\n--[= long ]=] x=1": "--[=[\n--[= long ]=] x=1",
		`x = "--[=" --[=`:          `x = "--[=" -- =`,
	} {
		if _, err := Parse("p.lua", []byte(src)); err != nil {
			t.Errorf("%q: %v", src, err)
		}
		if got, _ := io.ReadAll(forParser(src)); string(got) != want {
			t.Errorf("%q: the parser gets %q, want %q", src, got, want)
		}
	}
}
