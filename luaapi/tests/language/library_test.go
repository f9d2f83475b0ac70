package language_test

import (
	"fmt"
	"strings"
	"testing"

	"luavs/luaapi/policy"
)

func TestLibraryTextReturnsTheSourceOfALuaCheck(t *testing.T) {
	text, err := policy.LibraryText("check.redis")

	if err != nil {
		t.Fatal(err)
	}
	const wantPrefix = "-- check.redis: "
	if !strings.HasPrefix(string(text), wantPrefix) {
		t.Errorf("got %q, want it to begin with %q", text, wantPrefix)
	}
}

func TestLibraryTextExplainsWhyANameHasNoSource(t *testing.T) {
	const writtenInGo = " is written in Go and has no Lua source; docs/reference/checks.md links to its fields"
	tests := map[string]string{
		"check.mysql":      "check.mysql" + writtenInGo,
		"check.postgresql": "check.postgresql" + writtenInGo,
		"check.mysq":       `"check.mysq" is not in the library; luavs lib lists the names`,
	}
	for name, want := range tests {
		_, err := policy.LibraryText(name)

		if got := fmt.Sprint(err); got != want {
			t.Errorf("%s: got the error %q, want %q", name, got, want)
		}
	}
}
