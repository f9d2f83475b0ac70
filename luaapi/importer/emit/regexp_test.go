package emit

import (
	"cmp"
	"testing"
)

func TestFromPerl(t *testing.T) {
	for text, want := range map[string]string{
		`^ok$`: `^ok\n?$`, `(a$|b)`: `(a\n?$|b)`, `\\$`: `\\\n?$`,
		`5\$`: "", `[]$][[:alpha:]$]`: "", `\Q$\E`: "", `(?im)^ok$`: "",
	} {
		if got := FromPerl(text); got != cmp.Or(want, text) {
			t.Errorf("%s: got %s", text, got)
		}
	}
}
