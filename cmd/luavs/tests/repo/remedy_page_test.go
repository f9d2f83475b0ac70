package repo

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// Readers look up a remedy's wait by the words that luavs why prints, so the table must follow when those change.
func TestDocsRemedyWaitsQuoteRealMessages(t *testing.T) {
	stringLiteral := regexp.MustCompile(`"[^"\n]*"`)
	var literals []string
	for _, file := range []string{
		"engine/model/reason/reasons.go", "engine/ha/cluster/candidate.go", "luaapi/policy/remedy.go",
		"luaapi/lib/remedy.lua", "luaapi/lib/remedy/report.lua", "luaapi/lib/remedy/safety.lua",
	} {
		source, err := os.ReadFile("../../../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		literals = append(literals, stringLiteral.FindAllString(string(source), -1)...)
	}
	printed := strings.Join(literals, "\n")

	codeSpan := regexp.MustCompile("`([^`]+)`")
	_, rows, hasRows := strings.Cut(doctest.Snippet(t, "reference/remedy.md", "waits"), "|---|---|\n")
	if !hasRows {
		t.Fatal("the marker does not precede a table with two columns")
	}
	for row := range strings.Lines(rows) {
		firstCell, _, _ := strings.Cut(row, " | ")
		for _, quote := range codeSpan.FindAllStringSubmatch(firstCell, -1) {
			if !strings.Contains(printed, quote[1]) {
				t.Errorf("docs/reference/remedy.md quotes %q, which no message contains", quote[1])
			}
		}
	}
}
