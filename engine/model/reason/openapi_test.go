package reason

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// Scripts select rules by name, and find the names in the description of the API.
func TestOpenAPIHasEachRule(t *testing.T) {
	source, err := os.ReadFile("reasons.go")
	rows := regexp.MustCompile(`Reason\{"(.+?)"`).FindAllStringSubmatch(string(source), -1)
	if len(rows) == 0 {
		t.Fatalf("found no rule: %v", err)
	}
	page := doctest.Page(t, "openapi.yaml")
	for _, row := range rows {
		if !strings.Contains(page, "`"+row[1]+"`") {
			t.Errorf("luavs why prints the rule %s, which docs/openapi.yaml does not list", row[1])
		}
	}
}
