package examples

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// luaWords returns the words of Lua code, without its comments and commas.
func luaWords(code string) []string {
	return strings.Fields(regexp.MustCompile(`--.*|,`).ReplaceAllString(code, " "))
}

// The failover page calls its policy the core of the example, so it may leave things out, but not differ.
func TestTheFailoverPageAbridgesThePairExample(t *testing.T) {
	example, err := os.ReadFile("pair/policy.lua")
	if err != nil {
		t.Fatal(err)
	}
	unmatched := luaWords(doctest.Snippet(t, "how-to/failover.md", "vrrp-policy"))

	for _, word := range luaWords(string(example)) {
		if len(unmatched) > 0 && unmatched[0] == word {
			unmatched = unmatched[1:]
		}
	}

	if len(unmatched) > 0 {
		t.Errorf("the example lacks the page's policy from here on: %s", strings.Join(unmatched, " "))
	}
}
