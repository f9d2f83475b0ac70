package reason

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

func TestTheManualHasEachRule(t *testing.T) {
	source, err := os.ReadFile("reasons.go")
	rows := regexp.MustCompile(`Reason\{"(.+?)"`).FindAllStringSubmatch(string(source), -1)
	if len(rows) == 0 {
		t.Fatalf("found no rule: %v", err)
	}
	page := doctest.Page(t, "how-to/troubleshooting.md")
	for _, row := range rows {
		if !strings.Contains(page, "`"+row[1]+"`") {
			t.Errorf("luavs why prints the rule %s, which docs/how-to/troubleshooting.md does not explain", row[1])
		}
	}
}
