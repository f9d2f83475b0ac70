package luaapi

import (
	"strings"
	"testing"
)

func TestTextOfTheLibrary(t *testing.T) {
	for name, want := range map[string]string{
		"check.mysql":      "check.mysql is written in Go and has no Lua source; docs/reference/checks.md describes it",
		"check.postgresql": "check.postgresql is written in Go and has no Lua source; docs/reference/checks.md describes it",
		"check.mysq":       `"check.mysq" is not in the library; luavs lib lists the names`,
	} {
		if _, err := LibraryText(name); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
	if text, err := LibraryText("check.redis"); err != nil || !strings.HasPrefix(string(text), "-- check.redis: ") {
		t.Errorf("check.redis: %q, %v", text, err)
	}
}
